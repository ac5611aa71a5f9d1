import Configuration
import HTTP

/// A value in a cluster file, which knows its place so that an error can name the field and the line.
struct ClusterFileValue {
    private let file: String
    private let path: FieldPath
    private let entry: JSONNode.Entry

    /// The whole file, which is JSON5.
    init(parsing source: ConfigurationFile) throws(ConfigurationError) {
        (file, path) = (source.path, .root)
        do { entry = try JSONParser.parse(source.bytes, as: .json5) } catch {
            throw Self.failure(error.problem, in: source.path, line: error.line)
        }
    }

    private init(_ entry: JSONNode.Entry, at path: FieldPath, in file: String) {
        (self.entry, self.path, self.file) = (entry, path, file)
    }

    func required(_ name: String) throws(ConfigurationError) -> ClusterFileValue {
        if let member = try member(name) { return member }
        throw Self.failure("\(path.appending(name)) is missing", in: file, line: entry.line)
    }

    /// `nil` if the member is absent or null.
    func optional(_ name: String) throws(ConfigurationError) -> ClusterFileValue? {
        guard let member = try member(name) else { return nil }
        if case .null = member.entry.value { return nil }
        return member
    }

    func string() throws(ConfigurationError) -> String {
        guard case .string(let text) = entry.value else { throw mismatch("a string") }
        return text
    }

    func number() throws(ConfigurationError) -> Int32 {
        guard case .integer(let value) = entry.value, let number = Int32(exactly: value) else {
            throw mismatch("a number")
        }
        return number
    }

    func items() throws(ConfigurationError) -> [ClusterFileValue] {
        guard case .array(let items) = entry.value else { throw mismatch("a list") }
        return items.enumerated().map { Self($1, at: path.appending($0), in: file) }
    }

    func members() throws(ConfigurationError) -> [(name: String, value: ClusterFileValue)] {
        guard case .object(let members) = entry.value else { throw mismatch("an object") }
        return members.map { ($0.name, Self($0, at: path.appending($0.name), in: file)) }
    }

    private func member(_ name: String) throws(ConfigurationError) -> ClusterFileValue? {
        try members().first { $0.name == name }?.value
    }

    private func mismatch(_ wanted: String) -> ConfigurationError {
        let subject = path == .root ? "it" : "\(path)"
        let problem = if case .null = entry.value { "is null" } else { "is not \(wanted)" }
        return Self.failure("\(subject) \(problem)", in: file, line: entry.line)
    }

    private static func failure(_ problem: String, in file: String, line: Int) -> ConfigurationError
    {
        ConfigurationError([
            .init(file: file, line: line, problem: "is not a cluster file: \(problem)")
        ])
    }
}
