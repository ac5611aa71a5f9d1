import HTTP
import Verification

extension FlowSettings {
    /// Finds a misspelled placeholder, which a caller would hear in place of the amount or the payee.
    func checkBraces(in text: String, of setting: String, _ fields: FieldReader) {
        guard let position = Self.strayBrace(in: text) else { return }
        fields.report(
            setting,
            "has a brace at position \(position) that would be spoken; "
                + "write a variable as {name}, with 1–32 of A-Z a-z 0-9 _ and no spaces"
        )
    }

    /// The position, from 1, of the first brace that belongs to no placeholder.
    private static func strayBrace(in text: String) -> Int? {
        var rest = Array(text.unicodeScalars)[...]
        // East Asian keyboards type the full-width forms.
        while let at = rest.firstIndex(where: "{}｛｝".unicodeScalars.contains) {
            guard rest[at] == "{", let end = rest.firstIndex(of: "}"),
                PromptTemplate.isName(rest[at + 1..<end].flatMap(\.utf8))
            else { return at + 1 }
            rest = rest[(end + 1)...]
        }
        return nil
    }
}
