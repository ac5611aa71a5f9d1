import HTTP
internal import Providers

extension Secrets {
    /// Checks that requests to every webhook and checker can be signed, adds the fingerprints of webhooks' URLs, and makes the carriers.
    package func matched(with configuration: NodeConfiguration) throws(ConfigurationError)
        -> Secrets
    {
        let unsigned =
            configuration.webhooks.filter { webhooks[$0.name] == nil }.map { ("webhook", $0.name) }
            + configuration.checkers.filter { checkers[$0.name] == nil }.map {
                ("checker", $0.name)
            }
        let missing = unsigned.map { kind, name in
            ConfigurationError.Finding(
                file: configuration.secretsFile,
                field: FieldPath.root.appending("\(kind)s").appending(name).appending("secrets"),
                problem:
                    "is missing, but the configuration has this \(kind); add whsec_ followed by "
                    + "the output of openssl rand -base64 32"
            )
        }
        var matched = self
        let findings = missing + matched.makeCarriers(for: configuration)
        guard findings.isEmpty else { throw ConfigurationError(findings) }
        // A URL may hold a token, so its fingerprint is keyed like a secret's.
        let urls = configuration.webhooks.map {
            ("webhooks.\($0.name).url", "\($0.origin)\($0.target)")
        }
        matched.fingerprints.merge(
            Secrets.keyed(Dictionary(uniqueKeysWithValues: urls), with: digestKey)
        ) { $1 }
        return matched
    }

    static func readWebhooks(_ section: FieldReader, _ seen: inout SecretUses)
        -> [String: WebhookCredentials]
    {
        var credentials: [String: WebhookCredentials] = [:]
        for name in section.names {
            let fields = section.object(name)
            let items = fields.strings("secrets", isRequired: true) {
                WebhookSigner.key(of: $0) != nil
                    ? nil
                    : SecretText.characterProblem($0)
                        ?? "must be whsec_ followed by 16…256 bytes in padded base64"
            }
            if let count = fields.count(of: "secrets"), !(1...2).contains(count) {
                fields.report("secrets", "must be a list of 1…2, has \(count)")
            }
            let headers = readHeaders(fields.object("headers"))
            fields.close()
            for item in items { seen.note(item.text, at: item.path) }
            credentials[name] = WebhookCredentials(
                signer: WebhookSigner(keys: items.compactMap { WebhookSigner.key(of: $0.text) }),
                headers: headers
            )
        }
        return credentials
    }

    private static func readHeaders(_ fields: FieldReader) -> [(name: String, value: String)] {
        var seen: Set<String> = []
        return fields.names.map { name in
            let value = fields.string(name) { value in
                let lower = name.lowercased()
                if lower == "content-type" || lower.hasPrefix("webhook-") {
                    return "is a header that the node controls"
                }
                guard seen.insert(lower).inserted else { return "is given twice" }
                guard (1...8192).contains(value.utf8.count) else {
                    return "must have 1…8192 characters"
                }
                let words = [value] + value.split(separator: " ").map(String.init)
                return words.contains(where: SecretText.isPlaceholder)
                    ? SecretText.unexpanded : HeaderField.problem(name: name, value: value)
            }
            return (name, value)
        }
    }
}
