import Providers

extension [String] {
    /// Whether one of these prefixes admits a number, in any of its spellings.
    func cover(_ number: String) -> Bool {
        // Without its 9, a range of Argentina's mobile phones also has fixed lines.
        match(number) { E164.isMark($0) || $0.hasPrefix("+549") && E164.planProblem(in: $0) != nil }
    }

    /// Like `cover`, but a doubtful spelling matches.
    func block(_ number: String) -> Bool { match(number, isLiteral: E164.isMark) }

    private func match(_ number: String, isLiteral: (String) -> Bool) -> Bool {
        E164.spellings(of: number).contains { spelling in
            contains {
                // Without Brazil's added 9, the digits would line up with another of today's ranges.
                let isShifted =
                    spelling.count < number.count && $0.hasPrefix("+55")
                    && $0.dropFirst(5).first == "9"
                return spelling.hasPrefix($0)
                    && (spelling == number || !isLiteral($0) && !isShifted)
            }
        }
    }
}

extension FieldReader {
    /// Reads the starts of phone numbers, and corrects those with a national prefix.
    func prefixes(_ name: String, isRequired: Bool = false) -> [String] {
        strings(name, isRequired: isRequired) {
            E164.isPrefix($0) ? nil : "must be the start of an E.164 number, such as +1 or +4930"
        }.map { path, text in
            guard let corrected = E164.corrected(prefix: text) else {
                document.warn(path, "\(text) matches no number, because it has a national prefix")
                return text
            }
            if corrected != text {
                document.warn(
                    path,
                    "\(text) has a national prefix, and is read as \(corrected); write that"
                )
            }
            return corrected
        }
    }
}
