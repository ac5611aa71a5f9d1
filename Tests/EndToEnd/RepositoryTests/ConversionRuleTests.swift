import Testing

@Suite("bytes become text in one module")
struct ConversionRuleTests {
    /// Enough for a call whose first argument is on the next line.
    private static let excerptBytes = 120

    private static let exceptions: Set<String> = [
        // The log's text, and the responses made from it, must keep their bytes for ever.
        "ByteReader.swift", "PromptTemplate.swift", "Speech+Platforms.swift",
        // It only passes the text's bytes on to a conversion.
        "Terminal.swift",
        // The operator's own files, of limited size, which Foundation decodes for their parsers.
        "ConfigurationFile+Reading.swift", "TrustedKeys+Reading.swift",
        // Commands decode what Verdict wrote. No node does.
        "JSON.swift", "AuditState.swift",
    ]

    /// `String(cString:)` is not among them: it takes the system's messages and the environment.
    private static func conversions(in code: String) -> [Substring] {
        let initializer =
            /(?:String|Substring|\.init)\(\s*(?:decoding|validating\w*|copying|bytes|data|contentsOf\w*|unsafeUninitializedCapacity|utf8String):[^\n]*/
        let other = /(?:decodeCString|readLine|JSONDecoder|JSONSerialization)[(.]/
        // Verdict's own types also have `init(decoding:)` and `init(bytes:)`, but name no encoding.
        let initializers = code.matches(of: initializer).map(\.output).filter {
            !$0.hasPrefix(".init") || $0.contains("UTF8") || $0.contains("encoding:")
        }
        return initializers + code.matches(of: other).map(\.output)
    }

    @Test(
        "a conversion is seen however it is written",
        arguments: [
            "String(decoding: bytes, as: UTF8.self)", "String(\n    validating: bytes,",
            "self.init(decoding: bytes, as: UTF8.self)", "String(copying: span)",
            "String(data: data, encoding: .utf8)", "JSONDecoder().decode(", "readLine()",
        ]
    )
    func seen(code: String) {
        #expect(Self.conversions(in: code).count == 1)
    }

    @Test("no other module converts bytes by itself")
    func sources() throws {
        let words = [
            "String(", "Substring(", ".init(", "decodeCString", "readLine", "JSONDecoder",
            "JSONSerialization",
        ]
        for file in try Repository.files(under: "Sources", withExtension: "swift") {
            let parts = file.path.split(separator: "/").map(String.init)
            // Test equipment reads only what it has written.
            if parts[1] == "Testbed" || parts[2] == "Text" { continue }
            if Self.exceptions.contains(parts[parts.count - 1]) { continue }
            // A regular expression is slow, so it gets only the places that may match.
            let code = words.flatMap { file.excerpts(startingWith: $0, bytes: Self.excerptBytes) }
            let found = Set(code.flatMap(Self.conversions))
            #expect(
                found.isEmpty,
                "\(file.path) has \(found.sorted()): use a conversion of the module Text, which bounds the text."
            )
        }
    }
}
