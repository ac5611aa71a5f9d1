import Client
import Configuration
import ConfigurationIO
import HTTP
import Text

/// A user's JSON5 file whose top-level fields replace those of a new local cluster's settings or secrets.
struct Overlay {
    enum Kind: String {
        case settings = "--settings"
        case secrets = "--secrets"

        /// The fields that differ between nodes, or that `cluster.json` must agree with.
        fileprivate var reserved: [String] {
            switch self {
            case .settings:
                [
                    "cluster", "node", "region", "data", "secrets", "http", "public", "peer",
                    "peers", "tls", "peer_tls",
                ]
            case .secrets: ["tokens"]
            }
        }
    }

    let kind: Kind
    private let file: ConfigurationFile
    private let names: [String]

    var path: String { file.path }

    /// Returns `nil` if the option is absent.
    static func read(_ kind: Kind, _ arguments: Arguments) throws(CommandFailure) -> Overlay? {
        guard let path = arguments.value(kind.rawValue) else { return nil }
        do {
            // A test's secrets usually come from a repository, so their file may be readable by all.
            return try Overlay(kind, ConfigurationFile(readingText: path))
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    private init(_ kind: Kind, _ file: ConfigurationFile) throws(ConfigurationError) {
        func failure(_ problem: String, line: Int, field: FieldPath? = nil) -> ConfigurationError {
            ConfigurationError([.init(file: file.path, line: line, field: field, problem: problem)])
        }
        let example = kind == .settings ? "{ flows: { … } }" : "{ clients: { … } }"
        let document: JSONNode.Entry
        do { document = try JSONParser.parse(file.bytes, as: .json5) } catch {
            throw failure("\(error.problem); expected JSON5 such as \(example)", line: error.line)
        }
        guard case .object(let fields) = document.value else {
            throw failure("must be one object, such as \(example)", line: document.line)
        }
        if let (path, line, first) = SourceMap(of: document).duplicates.first {
            throw failure("repeats a field of line \(first)", line: line, field: path.shown(kind))
        }
        if let field = fields.first(where: { kind.reserved.contains($0.name) }) {
            let remedy =
                kind == .secrets
                ? "add your own tokens under clients"
                : "remove it, and use --nodes, --base-port or --tls for the layout"
            throw failure(
                "is set by the local cluster itself; \(remedy)",
                line: field.line,
                field: .root.appending(field.name)
            )
        }
        self.kind = kind
        self.file = file
        names = fields.map(\.name)
    }

    func has(_ name: String) -> Bool { names.contains(name) }

    /// The user's document, followed by the other fields of `sample`.
    ///
    /// The user's lines keep their numbers, so an error in the result can point into the user's file.
    func merged(into sample: String) -> String {
        var rest = Array(sample.utf8)
        for name in names {
            if let field = Self.range(of: [name], in: rest, wholeField: true) {
                rest.removeSubrange(field)
            }
        }
        guard let own = Self.range(of: [], in: file.bytes), let other = Self.range(of: [], in: rest)
        else { fatalError("invariant broken: a parsed document has no value") }
        var bytes = Array(file.bytes[..<(own.upperBound - 1)])
        if let last = names.last, let value = Self.range(of: [last], in: file.bytes),
            let field = Self.range(of: [last], in: file.bytes, wholeField: true),
            file.bytes[field.upperBound - 1] != UInt8(ascii: ",")
        {
            bytes.insert(UInt8(ascii: ","), at: value.upperBound)
        }
        bytes += "\n  ".utf8
        // The sample's opening comment, and then its fields.
        bytes += rest[..<other.lowerBound].dropLast() + rest[(other.lowerBound + 1)...]
        return String(bounded: bytes)
    }

    /// Whether a cluster's file has all of these fields, spelt as they are here.
    func isMerged(into path: String) -> Bool {
        guard let bytes = try? ConfigurationFile(readingText: path).bytes else { return false }
        return names.allSatisfy { name in
            Self.range(of: [name], in: bytes).map { bytes[$0] }
                == Self.range(of: [name], in: file.bytes).map { file.bytes[$0] }
        }
    }

    /// Names the user's file in a finding about the merged one.
    func attributing(_ finding: ConfigurationError.Finding) -> ConfigurationError.Finding {
        var finding = finding
        finding.file = path
        // Lines beyond the user's own are the sample's.
        guard let line = finding.line, case .field(let name)? = finding.field?.steps.first,
            !has(name), line > closingLine
        else { return finding }
        finding.line = nil
        finding.problem += " (in the sample's \(name), which this file can replace)"
        return finding
    }

    /// The line of the document's closing brace.
    private var closingLine: Int {
        let end = Self.range(of: [], in: file.bytes)?.upperBound ?? 0
        return file.bytes[..<end].count { $0 == UInt8(ascii: "\n") } + 1
    }

    private static func range(of names: [String], in bytes: [UInt8], wholeField: Bool = false)
        -> Range<Int>?
    {
        try? JSONParser.range(of: names, in: bytes, wholeField: wholeField)
    }
}

extension FieldPath {
    /// In a secrets file, a long name may be a misplaced secret.
    fileprivate func shown(_ kind: Overlay.Kind) -> FieldPath {
        kind == .secrets ? redactingNames(from: 16) : self
    }
}
