extension SpokenLanguage {
    /// Unicode blocks, and the languages that are written in them.
    private static let scripts: [(blocks: [ClosedRange<UInt32>], languages: String)] = [
        ([0x370...0x3ff, 0x1f00...0x1fff], "el"),
        ([0x400...0x52f], "be bg kk ky mk mn ru sr tg uk uz"),
        ([0x530...0x58f], "hy"), ([0x590...0x5ff], "he yi"),
        ([0x600...0x6ff, 0x750...0x77f], "ar fa ps sd ur"),
        ([0x900...0x97f], "hi kok mr ne"), ([0x980...0x9ff], "as bn"), ([0xa00...0xa7f], "pa"),
        ([0xa80...0xaff], "gu"), ([0xb00...0xb7f], "or"), ([0xb80...0xbff], "ta"),
        ([0xc00...0xc7f], "te"),
        ([0xc80...0xcff], "kn"), ([0xd00...0xd7f], "ml"), ([0xd80...0xdff], "si"),
        ([0xe00...0xe7f], "th"),
        ([0xe80...0xeff], "lo"), ([0x1000...0x109f], "my"), ([0x10a0...0x10ff], "ka"),
        ([0x1200...0x137f], "am ti"),
        ([0x1780...0x17ff], "km"), ([0x1100...0x11ff, 0xac00...0xd7af], "ko"),
        ([0x3040...0x30ff, 0xff66...0xff9f], "ja"),
        ([0x3005...0x3007, 0x3400...0x9fff, 0xf900...0xfaff, 0x20000...0x2ffff], "cmn ja wuu yue"),
    ]

    /// The letters beyond Latin-1 in each language's alphabet.
    private static let ownLetters = [
        "az": "əğıi̇ş", "bs": "čćđšž", "cs": "čďěňřšťůž", "cy": "ŵŷ", "et": "šž", "fr": "œ",
        "hr": "čćđšž", "hu": "őű",
        "lt": "ąčęėįšųūž", "lv": "āčēģīķļņšūž", "mt": "ċġħż", "pl": "ąćęłńśźż", "ro": "ășşțţ",
        "sk": "čďĺľňŕšťž",
        "sl": "čšž", "sr": "čćđšž", "tr": "ğıi̇ş",
    ]
    private static let latinOne = Set((UInt8(0xc0)...0xff).map { Character(Unicode.Scalar($0)) })

    /// Replaces the Latin letters that its voices would skip, or read as code points, with plain ones.
    func readable(_ text: String) -> String {
        guard name != "vi" else { return text }
        return text.map { letter -> String in
            guard !letter.isASCII, !Self.latinOne.contains(letter),
                Self.ownLetters[name]?.contains(letter.lowercased()) != true,
                // As in LATIN SMALL LETTER E WITH CIRCUMFLEX AND DOT BELOW.
                let words = letter.unicodeScalars.first?.properties.name?.split(separator: " "),
                words.first == "LATIN", let base = words.prefix(while: { $0 != "WITH" }).last,
                let plain = base.count <= 2 ? base : ["SCHWA": "E", "ENG": "NG"][base]
            else { return String(letter) }
            return letter.isUppercase
                ? plain.prefix(1) + plain.dropFirst().lowercased() : plain.lowercased()
        }.joined()
    }

    /// Whether its voices can read every letter of a text; all read Latin ones.
    func canSpeak(_ text: String) -> Bool {
        text.unicodeScalars.allSatisfy { scalar in
            if scalar.value < 0x370 || (0x1e00...0x1eff).contains(scalar.value) { return true }
            guard scalar.properties.isAlphabetic else { return true }
            let script = Self.scripts.first { $0.blocks.contains { $0.contains(scalar.value) } }
            return script?.languages.split(separator: " ").contains(name[...]) == true
        }
    }
}
