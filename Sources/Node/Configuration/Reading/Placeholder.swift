/// Finds variables that a shell, systemd or a template should have expanded in a path or an address.
package enum Placeholder {
    package static func isIn(_ text: String) -> Bool {
        if ["${", "$(", "{{"].contains(where: { text.contains($0) }) { return true }
        let parts = text.split(separator: "/")
        guard let first = parts.first else { return false }
        // `~`, `$dir` and systemd's specifiers, such as `%S`, stand at the start of a path.
        if text.first != "/",
            first == "~" || first.first == "$" || first.first == "%" && first.count == 2
        {
            return true
        }
        return parts.contains { part in
            // A random token in a URL may have a dollar sign, so `$NAME` must be a whole word.
            SecretText.isPlaceholder(String(part))
                || part.split(whereSeparator: "?&=.-:".contains).contains {
                    $0.count > 3 && SecretText.isPlaceholder(String($0))
                }
        }
    }
}
