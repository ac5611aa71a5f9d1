internal import Digest

/// What a proof claims besides the attempt and its state.
package struct Proof: Hashable, Sendable {
    /// What was verified; only the node that signs the proof needs its hash.
    package struct Binding: Hashable, Sendable {
        private let attempt: AttemptID
        private let subject: String
        private let variables: [Variable]

        package init(_ attempt: AttemptID, subject: String, variables: [Variable]) {
            self.attempt = attempt
            self.subject = subject
            self.variables = variables
        }

        /// SHA-256, in hex, of the netstrings of the ID, the subject, and each variable's name and value by name.
        ///
        /// Targets recompute it, so it must never change.
        package var text: String {
            let parts = [attempt.text, subject] + variables.flatMap { [$0.name, $0.value] }
            return Hex.string(SHA256.hash(of: parts.flatMap { "\($0.utf8.count):\($0),".utf8 }))
        }
    }

    /// The ID of the signing key.
    package var key: String
    package var call: String?
    package var issuedAt: LogTime
    package var expiresAt: LogTime
    /// Both need level 3; the binding is gone with the attempt's details.
    package var flow: String?
    package var binding: Binding?

    package init(key: String, call: String?, issuedAt: LogTime, expiresAt: LogTime) {
        self.key = key
        self.call = call
        self.issuedAt = issuedAt
        self.expiresAt = expiresAt
    }
}

extension Target {
    private static let proofName = Array("verdict_proof".utf8)

    /// Whether its URL already has the parameter that a redirect adds.
    var hasProof: Bool { hasParameter { $0 == Self.proofName } }

    /// Whether it has that parameter under a percent-encoded name.
    var hasEncodedProof: Bool {
        hasParameter { $0 != Self.proofName && Self.percentDecoded($0) == Self.proofName }
    }

    private func hasParameter(named matches: ([UInt8]) -> Bool) -> Bool {
        // Every open comes here, and most targets have no query.
        let bytes = url.utf8.span
        guard bytes.indices.contains(where: { bytes[$0] == UInt8(ascii: "?") }) else {
            return false
        }
        let query = url.utf8.prefix { $0 != UInt8(ascii: "#") }.drop { $0 != UInt8(ascii: "?") }
        return query.dropFirst().split(separator: UInt8(ascii: "&")).contains {
            guard let end = $0.firstIndex(of: UInt8(ascii: "=")) else { return false }
            return matches(Array($0[..<end]))
        }
    }

    /// A page's parser decodes the names of parameters too; a malformed escape stays as it is.
    private static func percentDecoded(_ bytes: [UInt8]) -> [UInt8] {
        var decoded: [UInt8] = []
        var rest = bytes[...]
        while let byte = rest.popFirst() {
            let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            if byte == UInt8(ascii: "%"), digits.count == 2 {
                decoded.append(UInt8(digits[0] * 16 + digits[1]))
                rest = rest.dropFirst(2)
            } else {
                decoded.append(byte)
            }
        }
        return decoded
    }
}
