import Text

/// Writes or reads the fields of one attempt's record that repeat or resemble each other.
///
/// From level 3 on, a text or incarnation is written once and then referred to, a time or index is the difference from
/// the one before, and a key leaves out its call. The bytes depend on the record alone, since replicas compare them.
struct RecordCoder {
    /// Keeps the search short, and a reference within one byte.
    private static let maxKnown = 64

    let isPacked: Bool
    private var texts: [String] = []
    private var incarnations: [UInt64] = []
    private var lastTime: UInt64 = 0
    private var lastIndex: UInt64 = 0

    init(_ level: FeatureLevel) { isPacked = level >= .three }

    // MARK: Writing

    /// An even number is twice the length of a new text; an odd one refers to a known text.
    mutating func write(_ text: String, to bytes: inout [UInt8]) {
        guard isPacked else { return bytes.append(text: text) }
        let length = text.utf8.count
        // Strings that differ in their bytes can be equal.
        let known = texts.firstIndex {
            $0.utf8.count == length && $0 == text
                && (text.utf8Span.isKnownASCII || $0.utf8.elementsEqual(text.utf8))
        }
        if let known { return bytes.append(varint: UInt64(2 * known + 1)) }
        bytes.append(varint: UInt64(2 * length))
        bytes.append(contentsOf: text.utf8)
        remember(text)
    }

    mutating func write(optional text: String?, to bytes: inout [UInt8]) {
        bytes.append(text == nil ? 0 : 1)
        if let text { write(text, to: &bytes) }
    }

    mutating func write(time: UInt64, to bytes: inout [UInt8]) {
        guard isPacked else { return bytes.append(fixed: time) }
        bytes.append(varint: Self.zigzag(time &- lastTime))
        lastTime = time
    }

    mutating func write(_ index: EntryIndex, to bytes: inout [UInt8]) {
        bytes.append(varint: isPacked ? Self.zigzag(index.number &- lastIndex) : index.number)
        lastIndex = index.number
    }

    mutating func write(_ moment: Moment, to bytes: inout [UInt8]) {
        write(moment.index, to: &bytes)
        write(time: moment.time.milliseconds, to: &bytes)
    }

    mutating func write(_ request: RequestID, to bytes: inout [UInt8]) {
        guard isPacked else { return bytes.append(request) }
        bytes.append(varint: UInt64(request.node))
        let known = incarnations.firstIndex(of: request.incarnation)
        bytes.append(UInt8(known.map { $0 + 1 } ?? 0))
        if known == nil {
            bytes.append(fixed: request.incarnation)
            remember(request.incarnation)
        }
        bytes.append(varint: request.sequence)
    }

    mutating func write(_ origin: Origin, to bytes: inout [UInt8]) {
        bytes.append(varint: UInt64(origin.node))
        write(origin.region, to: &bytes)
        write(time: origin.receivedAt.milliseconds, to: &bytes)
        write(origin.request, to: &bytes)
    }

    /// Only in a packed record: 1 and what follows `PROVIDER/call/CALL/`, or 0 and the whole key.
    mutating func write(
        _ key: CallbackKey,
        provider: String,
        call: String?,
        to bytes: inout [UInt8]
    ) {
        let prefix = call.map { Self.keyPrefix(provider, $0) }
        guard let prefix, key.text.utf8.starts(with: prefix.utf8) else {
            bytes.append(0)
            return write(key.text, to: &bytes)
        }
        bytes.append(1)
        write(
            String(bounded: key.text.utf8.dropFirst(prefix.utf8.count)),
            to: &bytes
        )
    }

    // MARK: Reading

    mutating func text(_ field: String, _ reader: inout ByteReader) throws(CommandDecodeError)
        -> String
    {
        guard isPacked else { return try reader.text(field) }
        let tag: Int = try reader.number(field)
        guard tag.isMultiple(of: 2) else {
            guard tag / 2 < texts.count else { throw .invalid(field: field) }
            return texts[tag / 2]
        }
        let text = try reader.text(field, length: tag / 2)
        remember(text)
        return text
    }

    mutating func optionalText(_ field: String, _ reader: inout ByteReader)
        throws(CommandDecodeError) -> String?
    {
        try reader.flag(field) ? try text(field, &reader) : nil
    }

    mutating func textOrEmpty(_ field: String, _ reader: inout ByteReader)
        throws(CommandDecodeError) -> String?
    {
        let text = try text(field, &reader)
        return text.isEmpty ? nil : text
    }

    mutating func time(_ reader: inout ByteReader) throws(CommandDecodeError) -> UInt64 {
        lastTime = isPacked ? lastTime &+ Self.unzigzag(try reader.varint()) : try reader.fixed()
        return lastTime
    }

    mutating func index(_ reader: inout ByteReader) throws(CommandDecodeError) -> EntryIndex {
        let number = try reader.varint()
        lastIndex = isPacked ? lastIndex &+ Self.unzigzag(number) : number
        return EntryIndex(lastIndex)
    }

    mutating func moment(_ reader: inout ByteReader) throws(CommandDecodeError) -> Moment {
        Moment(index: try index(&reader), time: LogTime(milliseconds: try time(&reader)))
    }

    mutating func request(_ reader: inout ByteReader) throws(CommandDecodeError) -> RequestID {
        guard isPacked else { return try reader.request() }
        let node: UInt32 = try reader.number("node")
        let known = Int(try reader.byte())
        guard known <= incarnations.count else { throw .invalid(field: "incarnation") }
        let incarnation = known == 0 ? try reader.fixed() : incarnations[known - 1]
        if known == 0 { remember(incarnation) }
        return RequestID(node: node, incarnation: incarnation, sequence: try reader.varint())
    }

    mutating func origin(_ reader: inout ByteReader) throws(CommandDecodeError) -> Origin {
        Origin(
            node: try reader.number("node"),
            region: try text("region", &reader),
            receivedAt: WallTime(milliseconds: try time(&reader)),
            request: try request(&reader)
        )
    }

    mutating func key(provider: String, call: String?, _ reader: inout ByteReader)
        throws(CommandDecodeError) -> CallbackKey
    {
        guard try reader.flag("key") else { return CallbackKey(logged: try text("key", &reader)) }
        guard let call else { throw .invalid(field: "key") }
        return CallbackKey(logged: Self.keyPrefix(provider, call) + (try text("key", &reader)))
    }

    // MARK: Both

    private mutating func remember(_ text: String) {
        if texts.count < Self.maxKnown { texts.append(text) }
    }

    private mutating func remember(_ incarnation: UInt64) {
        if incarnations.count < Self.maxKnown { incarnations.append(incarnation) }
    }

    private static func keyPrefix(_ provider: String, _ call: String) -> String {
        "\(provider)/call/\(call)/"
    }

    /// Small differences of either sign become small numbers.
    private static func zigzag(_ difference: UInt64) -> UInt64 {
        difference << 1 ^ (0 &- (difference >> 63))
    }
    private static func unzigzag(_ number: UInt64) -> UInt64 { number >> 1 ^ (0 &- (number & 1)) }
}
