/// A way in which a voice can say a number wrongly.
enum NumberFault {
    case silent(String)
    case confused(String, with: String)

    /// All that would change the meaning of one of the numbers.
    static func possible(in numbers: Set<SpokenNumber>) -> [NumberFault] {
        let ordered = numbers.sorted { $0.text < $1.text }
        let pairs = ordered.flatMap(\.contrasts)
        let audible = ordered.map(\.text) + pairs.map(\.0)
        return audible.map(silent) + pairs.map { .confused($0.0, with: $0.1) }
    }

    /// Those of the numbers from a million on; the commonest, which says millions as thousands, comes first.
    static func ofMillions(in numbers: Set<SpokenNumber>) -> [NumberFault] {
        let millions = Set(numbers.filter { $0.whole >= SpokenNumber.million }.map(\.rounded))
        let thousands = millions.map(\.whole).sorted(by: >).map { number in
            // The gender of "two" can be all that differs, and "three" takes the same plural.
            let sample = "\(number)".wholeMatch(of: /2(000)+/) == nil ? number : number / 2 * 3
            return NumberFault.confused("\(sample)", with: "\(sample / 1000)")
        }
        return thousands + possible(in: millions)
    }

    var texts: [String] {
        switch self {
        case .silent(let text): [text]
        case .confused(let text, let other): [text, other]
        }
    }

    /// `phonemes` are by text.
    func shows(in phonemes: [String: String]) -> Bool {
        switch self {
        case .silent(let text): phonemes[text] == ""
        case .confused(let text, let other): phonemes[text] == phonemes[other]
        }
    }
}
