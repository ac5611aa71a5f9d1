/// A file of `Sources/Runtime/Console/web`, as the plugin `EmbedConsole` embedded it.
package struct ConsoleFile: Sendable {
    package let contentType: String
    package let bytes: [UInt8]

    /// All files, by name.
    package static let all: [String: ConsoleFile] = embeddedFiles().reduce(into: [:]) {
        $0[$1.name] = ConsoleFile(
            contentType: "\($1.type); charset=utf-8",
            bytes: Array($1.text.utf8)
        )
    }
}
