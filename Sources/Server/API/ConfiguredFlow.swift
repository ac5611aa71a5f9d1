internal import Digest
internal import HTTP
package import Verification

/// A flow as the configuration has it: its definition, and where calls go that do not say.
package struct ConfiguredFlow: Sendable {
    /// With its digest set.
    package var definition: FlowDefinition
    /// At most one a state.
    package var targets: [Target]
    package var hasProof: Bool
    /// The same flow in other languages, each a definition of its own in the log.
    package var translations: [FlowDefinition]

    package init(
        definition: FlowDefinition,
        targets: [Target],
        hasProof: Bool = false,
        translations: [FlowDefinition] = []
    ) {
        self.definition = definition
        self.targets = targets
        self.hasProof = hasProof
        self.translations = translations
    }

    /// The definition nearest to a language, without the settings that a level lacks.
    ///
    /// A language without a translation gets the flow's own, so that a customer's locale cannot stop a verification.
    func definition(in language: String?, at level: FeatureLevel) -> FlowDefinition {
        guard definition.level <= level else {
            var older = definition
            older.call = nil
            return older.withDigest
        }
        guard let language else { return definition }
        let all = [definition] + translations
        return all.first { $0.language.lowercased() == language.lowercased() }
            ?? all.first { LanguageTag.primary($0.language) == LanguageTag.primary(language) }
            ?? definition
    }
}

extension FlowDefinition {
    /// With the digest by which the log names it.
    var withDigest: FlowDefinition {
        var named = self
        named.digest = FlowDigest(bytes: SHA256.hash(of: canonicalBytes))
        return named
    }
}

/// BCP 47 tags.
enum LanguageTag {
    static let form = "a language tag such as en-US"

    static func isValid(_ text: String) -> Bool {
        text.utf8.count <= 35
            && text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
                .allSatisfy {
                    (1...8).contains($0.count) && $0.allSatisfy { $0.isDigit || $0.isLetter }
                }
    }

    static func primary(_ tag: String) -> String { tag.prefix { $0 != "-" }.lowercased() }
}
