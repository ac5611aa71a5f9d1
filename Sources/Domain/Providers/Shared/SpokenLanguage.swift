/// A language tag, reduced to what decides which voice can read it.
package struct SpokenLanguage: Sendable {
    /// As it was written.
    let tag: String
    /// The primary subtag in lower case, with one name for each language: `cmn` for `zh`.
    let name: String
    /// The region and any variant in lower case, such as `gb` and `wls`.
    private let place: [String]

    private static let aliases = [
        "arb": "ar", "in": "id", "iw": "he", "no": "nb", "tl": "fil", "zh": "cmn",
    ]

    package init(_ tag: String) {
        self.tag = tag
        let subtags = tag.lowercased().split(separator: "-").map(String.init)
        let primary = subtags.first ?? ""
        // A single character starts an extension, and four letters name a script.
        var place = subtags.dropFirst().prefix { $0.count > 1 }
            .filter { $0.count != 4 && $0 != "cmn" && $0 != "yue" }.map { $0 == "uk" ? "gb" : $0 }
        if place.isEmpty, subtags.contains("hant") { place = ["tw"] }
        let isCantonese = primary == "zh" && subtags.contains(where: ["yue", "hk", "mo"].contains)
        name = isCantonese ? "yue" : Self.aliases[primary] ?? primary
        self.place = place
    }

    /// In lower case; empty if the tag has none.
    var region: String { place.first ?? "" }

    package func isSame(as other: SpokenLanguage) -> Bool {
        name == other.name && place == other.place
    }

    func nearest(in entries: [VoiceCatalog.Entry]) -> VoiceCatalog.Entry? {
        nearest(in: entries, by: \.language)
    }

    /// The first of the entries in this language whose region is nearest.
    package func nearest<Entry>(in entries: [Entry], by language: (Entry) -> SpokenLanguage)
        -> Entry?
    {
        let same = entries.filter { language($0).name == name }
        for place in [place, Array(place.prefix(1))] + similarRegions.map({ [$0] }) {
            if let entry = same.first(where: { language($0).place == place }) { return entry }
        }
        return same.first
    }

    private var similarRegions: [String] {
        switch (name, place.first) {
        case ("en", nil), ("en", "ca"), ("en", "ph"): ["us"]
        case ("en", _): ["gb", "us"]
        case ("es", nil): ["es"]
        case ("es", _): ["mx", "us", "es"]
        case ("pt", nil): ["br"]
        case ("cmn", _): ["cn"]
        // As in de-DE, fr-FR, nl-NL and pt-PT.
        default: [name]
        }
    }
}
