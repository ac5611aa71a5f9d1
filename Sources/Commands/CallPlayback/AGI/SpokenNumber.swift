/// A number in a prompt, and the numbers that a faulty voice would confuse it with.
package struct SpokenNumber: Hashable {
    private static let thousand: UInt64 = 1000
    static let million = thousand * thousand

    package let text: String
    /// The part before any decimal mark.
    package let whole: UInt64
    package let hasFraction: Bool

    /// `text` has only the digits 0 to 9.
    package static func all(in text: String) -> [SpokenNumber] {
        // A group of three digits may continue a number.
        text.matches(of: /\+?([0-9]+(?:[., ][0-9]{3}(?![0-9]))*)([.,][0-9]+)?/).map { match in
            SpokenNumber(
                text: String(match.output.0),
                whole: UInt64(match.output.1.filter(\.isNumber)) ?? .max,
                hasFraction: match.output.2 != nil
            )
        }
    }

    var digits: String { text.filter(\.isNumber) }

    /// From a million on, only its first group, which has far fewer contrasts and still needs the word for its size.
    var rounded: SpokenNumber {
        guard whole >= Self.million, let first = parts(inBase: Self.thousand).last else {
            return self
        }
        let number = first.count * first.place
        return SpokenNumber(text: "\(number)", whole: number, hasFraction: false)
    }

    /// Pairs of texts that sound different if the voice has all the words for this number.
    var contrasts: [(String, String)] {
        let pairs = (digitContrasts + groupContrasts).map { ("\($0.0)", "\($0.1)") }
        // A leading zero is heard, so 0.99 is not mistaken even if the mark is only a pause.
        return hasFraction ? pairs + [(text, "\(UInt64(digits) ?? 0)")] : pairs
    }

    /// A voice may drop a digit, or the word for its place.
    private var digitContrasts: [(UInt64, UInt64)] {
        var pairs: [(UInt64, UInt64)] = []
        for (digit, place) in parts(inBase: 10) {
            if whole > digit * place { pairs.append((whole, whole - digit * place)) }
            pairs.append((digit * place, place > 1 ? digit : digit - 1))
            if place > Self.thousand, whole / place == digit {
                // Beyond its range, a voice may say all numbers of one length alike, or ignore their length.
                pairs.append((digit * place, digit * place / 10))
                pairs.append((place, 2 &* place))
            }
        }
        return pairs
    }

    /// A voice may say 31 like 11, or millions like thousands.
    private var groupContrasts: [(UInt64, UInt64)] {
        var pairs: [(UInt64, UInt64)] = []
        for (group, scale) in parts(inBase: Self.thousand) {
            if group % 100 >= 20 { pairs.append((group % 100, 10 + group % 10)) }
            // The gender of "two" can be all that differs, and "three" takes the same plural.
            for count in group == 2 && scale >= Self.million ? [2, 3] : [group] {
                pairs += Self.powers(of: Self.thousand, upTo: scale - 1).map {
                    (count * scale, count * $0)
                }
            }
            // A voice without the word says "thousand thousand" in a round million, and so hides its lack.
            if scale == Self.million {
                let millions = group * scale
                pairs.append((millions + Self.thousand, millions * Self.thousand + Self.thousand))
            }
        }
        return pairs
    }

    /// The digits in that base, without the zeros.
    private func parts(inBase base: UInt64) -> [(count: UInt64, place: UInt64)] {
        Self.powers(of: base, upTo: whole).map { (count: whole / $0 % base, place: $0) }.filter {
            $0.count > 0
        }
    }

    private static func powers(of base: UInt64, upTo limit: UInt64) -> [UInt64] {
        limit == 0 ? [] : [1] + powers(of: base, upTo: limit / base).map { $0 * base }
    }
}
