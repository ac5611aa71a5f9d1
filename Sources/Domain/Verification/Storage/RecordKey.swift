/// Names a record that may have to be loaded before it is read.
package enum RecordKey: Sendable {
    case attempt(AttemptID)
    case subject(String)
    case call(String)
    /// The recent calls to a phone number, by its digest.
    case number([UInt8])
    case page(UInt64, of: FeedStream)
}

/// The key of an index record, as bytes, because strings that differ in their bytes can be equal.
struct IndexKey: Sendable {
    enum Kind: UInt8, Sendable {
        case subject = 1
        case call = 2
        case feedPage = 3
        case alertPage = 4
        case number = 5
        /// What is left of an erased record; its key is its number.
        case erased = 6
        case disputePage = 7

        var isPage: Bool { self == .feedPage || self == .alertPage || self == .disputePage }
    }

    private enum Storage {
        case text(String)
        case bytes([UInt8])
    }

    let kind: Kind
    /// Subjects and calls stay strings, so that a lookup allocates nothing.
    private let storage: Storage

    private init(kind: Kind, bytes: [UInt8]) { (self.kind, storage) = (kind, .bytes(bytes)) }
    private init(kind: Kind, text: String) { (self.kind, storage) = (kind, .text(text)) }

    func withBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        switch storage {
        case .text(let text): body(text.utf8.span)
        case .bytes(let bytes): body(bytes.span)
        }
    }

    /// Appends the key's length and bytes.
    func encode(into encoded: inout [UInt8]) {
        switch storage {
        case .text(let text): encoded.append(text: text)
        case .bytes(let bytes): encoded.append(counted: bytes)
        }
    }

    static func subject(_ text: String) -> IndexKey { IndexKey(kind: .subject, text: text) }
    static func call(_ text: String) -> IndexKey { IndexKey(kind: .call, text: text) }
    static func number(_ digest: [UInt8]) -> IndexKey { IndexKey(kind: .number, bytes: digest) }
    static func erased(_ number: UInt64) -> IndexKey {
        var bytes: [UInt8] = []
        bytes.append(varint: number)
        return IndexKey(kind: .erased, bytes: bytes)
    }
    static func page(_ number: UInt64, of stream: FeedStream) -> IndexKey {
        var bytes: [UInt8] = []
        bytes.append(varint: number)
        let kind: Kind =
            switch stream {
            case .outcomes: .feedPage
            case .alerts: .alertPage
            case .disputes: .disputePage
            }
        return IndexKey(kind: kind, bytes: bytes)
    }
}

extension AttemptHash {
    func callAsFunction(_ kind: IndexKey.Kind, _ bytes: ArraySlice<UInt8>) -> UInt64 {
        self(bytes) ^ UInt64(kind.rawValue)
    }

    func callAsFunction(_ key: IndexKey) -> UInt64 {
        key.withBytes { self($0) } ^ UInt64(key.kind.rawValue)
    }
}

extension RecordKey {
    /// Nil for an attempt.
    var indexKey: IndexKey? {
        switch self {
        case .attempt: nil
        case .subject(let text): .subject(text)
        case .call(let text): .call(text)
        case .number(let digest): .number(digest)
        case .page(let number, let stream): .page(number, of: stream)
        }
    }
}
