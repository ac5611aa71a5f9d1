/// Finds a number that espeak-ng drops, or says like another.
struct PhonemeTest {
    enum Fault {
        case silent(String)
        case confused(String, with: String)
    }

    private let audibleTexts: [String]
    private let pairs: [(String, String)]

    init(_ numbers: Set<SpokenNumber>) {
        let ordered = numbers.sorted { $0.text < $1.text }
        pairs = ordered.flatMap(\.contrasts)
        audibleTexts = ordered.map(\.text) + pairs.map(\.0)
    }

    /// Those whose phonemes `firstFault(in:)` needs.
    var texts: [String] { audibleTexts + pairs.map(\.1) }

    func firstFault(in phonemes: [String: String]) -> Fault? {
        if let text = audibleTexts.first(where: { phonemes[$0] == "" }) { return .silent(text) }
        return pairs.first { phonemes[$0.0] == phonemes[$0.1] }.map { .confused($0.0, with: $0.1) }
    }
}
