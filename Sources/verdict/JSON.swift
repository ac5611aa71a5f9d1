import FoundationEssentials

/// JSON as the commands send and read it.
enum JSON {
    static func decode<Value: Decodable>(_ bytes: [UInt8]) -> Value? {
        try? JSONDecoder().decode(Value.self, from: Data(bytes))
    }
    static func text(_ value: some Encodable) throws(CommandFailure) -> String {
        String(decoding: try encode(value), as: UTF8.self)
    }
    static func encode(_ value: some Encodable) throws(CommandFailure) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            return Array(try encoder.encode(value))
        } catch {
            throw CommandFailure(.usage, "cannot be written as JSON: \(error)")
        }
    }
}
