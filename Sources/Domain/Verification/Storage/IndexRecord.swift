/// A subject, a call, a phone number or a page of the feed, in the form in which a data file holds it.
///
/// A record's time never decreases, so once it has expired, all its older versions have too. Only an erased record
/// leaves a tombstone until then.
struct IndexRecord: Sendable {
    /// Follows the level, where an attempt has 0 or 1.
    private static let form: UInt8 = 2

    let bytes: [UInt8]
    /// Counted from 0 in the order of creation: the same on every replica.
    let number: UInt64
    let time: LogTime
    let kind: IndexKey.Kind
    private let keyRange: Range<Int>

    init(_ key: IndexKey, number: UInt64, time: LogTime, value: [UInt8]) {
        var bytes: [UInt8] = []
        let length = key.withBytes { $0.count }
        bytes.reserveCapacity(24 + length + value.count)
        bytes.append(FeatureLevel.two.number)
        bytes.append(IndexRecord.form)
        bytes.append(varint: number)
        bytes.append(fixed: time.milliseconds)
        bytes.append(key.kind.rawValue)
        key.encode(into: &bytes)
        keyRange = bytes.count - length..<bytes.count
        bytes.append(contentsOf: value)
        (self.bytes, self.number, self.time, kind) = (bytes, number, time, key.kind)
    }

    /// Checks the value too, so that later reads cannot fail.
    init(decoding stored: ArraySlice<UInt8>) throws(CommandDecodeError) {
        bytes = Array(stored)
        var reader = ByteReader(bytes[...])
        guard try reader.level() > .one, try reader.byte() == IndexRecord.form else {
            throw .invalid(field: "form")
        }
        number = try reader.varint()
        time = LogTime(milliseconds: try reader.fixed())
        kind = try reader.raw("kind")
        keyRange = try reader.counted().indices
        switch kind {
        case .subject: _ = try SubjectRecord(from: &reader)
        case .call: _ = try CallAttempts(from: &reader)
        case .number: _ = try NumberRecord(from: &reader)
        case .erased: break
        case .feedPage, .alertPage, .disputePage:
            _ = try FeedPageHead(from: &reader)
            while reader.remaining > 0 { _ = try FeedEntry(from: &reader) }
        }
        guard reader.remaining == 0 else { throw .trailingBytes(reader.remaining) }
    }

    static func isOne(_ stored: ArraySlice<UInt8>) -> Bool { stored.dropFirst().first == form }

    func has(_ key: IndexKey) -> Bool {
        kind == key.kind
            && key.withBytes { wanted in
                let own = bytes.span.extracting(keyRange)
                guard own.count == wanted.count else { return false }
                for index in own.indices where own[index] != wanted[index] { return false }
                return true
            }
    }

    var key: ArraySlice<UInt8> { bytes[keyRange] }
    var value: ArraySlice<UInt8> { bytes[keyRange.upperBound...] }
    var ordinal: UInt64 { number | RecordPlace.indexOrdinalBit }
    var memoryCost: Int { 160 + bytes.count }

    /// Subjects and calls are details; the feed lasts as long as the outcomes.
    func isExpired(_ retention: Retention) -> Bool {
        time < retention.forgetMark || !kind.isPage && time < retention.detailsMark
    }
}

/// Reads a value that was checked when its record was made or loaded.
func decodeChecked<Value>(
    _ bytes: ArraySlice<UInt8>,
    _ read: (inout ByteReader) throws(CommandDecodeError) -> Value
) -> Value {
    var reader = ByteReader(bytes)
    do {
        return try read(&reader)
    } catch {
        fatalError("invariant broken: a checked index record does not decode: \(error)")
    }
}
