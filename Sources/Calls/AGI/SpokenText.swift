/// Rewrites a prompt so that no part of it can keep another from being spoken.
///
/// espeak-ng, which Piper uses too, drops text without an error. A payee could use that to silence the amount.
package enum SpokenText {
    package static func of(_ text: String) -> String {
        var spoken = String.UnicodeScalarView()
        var phonemes = 0
        let scalars = text.unicodeScalars.map(plain)
        for (index, scalar) in scalars.enumerated() {
            // A clause is cut off after 1,000 phonemes. A comma ends it, at best between words and not in a number.
            let isInNumber = [index - 1, index + 1].allSatisfy {
                scalars.indices.contains($0) && ("0"..."9").contains(scalars[$0])
            }
            if scalar == " ", spoken.last == "," {
                phonemes = 0
            } else if phonemes > (scalar != " " ? 850 : isInNumber ? 600 : 500) {
                spoken += (scalar == " " ? "," : ", ").unicodeScalars
                phonemes = 0
            }
            spoken.append(scalar)
            phonemes += mostPhonemes(of: scalar)
        }
        return String(spoken)
    }

    private static func plain(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
        // The digits of other scripts are skipped, and so are full-width forms.
        if scalar.properties.numericType == .decimal || scalar.properties.numericType == .digit,
            let value = scalar.properties.numericValue
        {
            return Unicode.Scalar(UInt8(ascii: "0") + UInt8(value))
        }
        return switch scalar {
        case "\u{ff01}"..."\u{ff5e}": plain(Unicode.Scalar(UInt8(scalar.value - 0xfee0)))
        // The Arabic separators of decimals and thousands.
        case "\u{66b}": "."
        case "\u{66c}": ","
        // What follows `[[` is read as phonemes.
        case "[": "("
        case "]": ")"
        default: max(scalar, " ")
        }
    }

    /// A character that the voice does not know is spelled out by its name.
    private static func mostPhonemes(of scalar: Unicode.Scalar) -> Int {
        switch scalar {
        case " ": 1
        case "a"..."z", "A"..."Z": 7
        case "0"..."9": 14
        case ..<"\u{250}": 20
        default: scalar.properties.isAlphabetic ? 30 : 70
        }
    }
}
