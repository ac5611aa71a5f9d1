import Configuration
import FoundationEssentials
import HTTP

/// Reads a cluster file as JSON5, and names the line of a fault.
enum ClusterFileDecoder {
    static func decode(_ source: ConfigurationFile) throws(ConfigurationError) -> ClusterFile {
        func failure(_ problem: String, line: Int) -> ConfigurationError {
            ConfigurationError([
                .init(file: source.path, line: line, problem: "is not a cluster file: \(problem)")
            ])
        }
        let document: JSONNode.Entry
        do { document = try JSONParser.parse(source.bytes, as: .json5) } catch {
            throw failure(error.problem, line: error.line)
        }
        var json = JSONText()
        write(document.value, to: &json)
        do { return try JSONDecoder().decode(ClusterFile.self, from: Data(json.bytes)) } catch {
            let (keys, problem) = fault(error)
            let path = keys.reduce(FieldPath.root) {
                $1.intValue.map($0.appending) ?? $0.appending($1.stringValue)
            }
            throw failure(
                "\(keys.isEmpty ? "it" : "\(path)") \(problem)",
                line: SourceMap(of: document).line(of: path)
            )
        }
    }

    private static func write(_ node: JSONNode, to json: inout JSONText) {
        switch node {
        case .null: json.null()
        case .bool(let value): json.bool(value)
        case .string(let text): json.string(text)
        case .integer(let number) where Int32(exactly: number) != nil: json.integer(number)
        // No member takes such a number, or a Boolean.
        case .integer, .fraction, .outOfRange: json.bool(false)
        case .array(let items):
            json.beginArray()
            for item in items { write(item.value, to: &json) }
            json.endArray()
        case .object(let members):
            json.beginObject()
            for member in members {
                json.key(member.name)
                write(member.value, to: &json)
            }
            json.endObject()
        }
    }

    private static func fault(_ error: any Error) -> (place: [any CodingKey], problem: String) {
        switch error as? DecodingError {
        case .keyNotFound(let key, let context): return (context.codingPath + [key], "is missing")
        case .valueNotFound(_, let context): return (context.codingPath, "is null")
        case .typeMismatch(let type, let context):
            let wanted =
                switch type {
                case is String.Type: "a string"
                case is Int.Type, is Int32.Type: "a number"
                default: "the expected object or list"
                }
            return (context.codingPath, "is not \(wanted)")
        case .dataCorrupted(let context): return (context.codingPath, "is not valid")
        default: return ([], "is not valid")
        }
    }
}
