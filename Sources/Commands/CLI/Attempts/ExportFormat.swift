import Client
import Configuration
import HTTP
import Text

/// How `verdict attempt export` writes a row.
enum ExportFormat {
    case csv, jsonLines

    func header(_ columns: [String]) -> String? {
        self == .csv ? columns.joined(separator: ",") : nil
    }

    func line(_ row: [ExportRows.Value], columns: [String]) -> String {
        guard self == .jsonLines else {
            return zip(columns, row).map(Self.cell).joined(separator: ",")
        }
        var json = JSONText()
        json.beginObject()
        for (name, value) in zip(columns, row) {
            json.key(name)
            switch value {
            case .text(let text?): json.string(text)
            case .count(let count?): json.integer(count)
            case .text(nil), .count(nil): json.null()
            }
        }
        json.endObject()
        return String(bounded: json.bytes)
    }

    /// The columns whose text comes from outside.
    private static let usersColumns: Set = ["attempt", "flow", "subject", "call", "carrier"]

    /// Spreadsheets in East Asia take the full-width forms too.
    private static let formulaStarts = Set("=+-@＝＋－＠".unicodeScalars)
    private static let wordsOfNumbers: Set<Substring> = ["e", "t", "z", "am", "pm"]
    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september",
        "october", "november", "december",
    ]

    private static func cell(_ column: String, _ value: ExportRows.Value) -> String {
        switch value {
        case .count(let count): return count.map(String.init) ?? ""
        case .text(let text):
            guard let text, !text.isEmpty, usersColumns.contains(column) else { return text ?? "" }
            let marked =
                (mayNotStayText(text) ? "'" : "") + markingInnerFormulas(text.escapingControls())
            // Spreadsheets in many countries split at semicolons too.
            guard marked.utf8.contains(where: "\",;".utf8.contains) else { return marked }
            return "\"" + marked.replacing("\"", with: "\"\"", maxReplacements: .max) + "\""
        }
    }

    /// Puts an apostrophe before each formula that follows a comma or a semicolon.
    ///
    /// A spreadsheet that splits rows at another separator than this file's ignores the quotes around a value. What
    /// follows that separator then becomes a cell of its own. Tabs need no mark, because they are escaped.
    private static func markingInnerFormulas(_ text: String) -> String {
        guard text.utf8.contains(where: ",;".utf8.contains) else { return text }
        var marked = ""
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            marked.unicodeScalars.append(scalar)
            guard scalar == "," || scalar == ";" else { continue }
            let next = rest.first { !$0.properties.isWhitespace && $0 != "\"" }
            if let next, formulaStarts.contains(next) { marked += "'" }
        }
        return marked
    }

    /// A spreadsheet would run it as a formula, or read it as a number or date and drop its zeros or last digits.
    private static func mayNotStayText(_ text: String) -> Bool {
        guard let first = text.unicodeScalars.first,
            first.properties.isAlphabetic || ("0"..."9").contains(first)
        else { return true }
        let words = text.lowercased().split { !$0.isLetter }
        guard text.contains(where: \.isNumber) else {
            return words == ["true"] || words == ["false"]
        }
        return words.allSatisfy { word in
            Self.wordsOfNumbers.contains(word)
                || word.count >= 3 && Self.months.contains { $0.hasPrefix(word) }
        }
    }
}
