internal import Digest

/// The byte forms shared by commands, flow definitions and the state's canonical bytes.
///
/// Numbers and lengths are LEB128 in their shortest form, so that a value has one encoding only;
/// times and random numbers, which are large, are 8 bytes little-endian.
extension [UInt8] {
    mutating func append(varint value: UInt64) {
        // Most are small.
        guard value >= 0x80 else { return append(UInt8(truncatingIfNeeded: value)) }
        append(addingCapacity: 10) { bytes in
            var rest = value
            while rest >= 0x80 {
                bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
                rest >>= 7
            }
            bytes.append(UInt8(truncatingIfNeeded: rest))
        }
    }

    mutating func append(fixed value: UInt64) {
        append(addingCapacity: 8) { bytes in
            for byte in 0..<8 { bytes.append(UInt8(truncatingIfNeeded: value &>> (8 &* byte))) }
        }
    }

    /// Length, then UTF-8.
    mutating func append(text: String) {
        append(varint: UInt64(text.utf8.count))
        if !text.isEmpty { append(span: text.utf8.span) }
    }

    /// 0, or 1 and the text.
    mutating func append(optionalText text: String?) {
        append(text == nil ? 0 : 1)
        if let text { append(text: text) }
    }

    /// 0, or 1 and the value.
    mutating func append<Value>(optional value: Value?, _ encode: (inout [UInt8], Value) -> Void) {
        append(value == nil ? 0 : 1)
        if let value { encode(&self, value) }
    }

    /// One byte, for a type that has no raw value 0.
    mutating func append(orZero value: (some RawRepresentable<UInt8>)?) {
        append(value?.rawValue ?? 0)
    }

    /// Length, then the bytes.
    mutating func append(counted bytes: [UInt8]) {
        append(varint: UInt64(bytes.count))
        if !bytes.isEmpty { append(span: bytes.span) }
    }

    mutating func append(_ request: RequestID) {
        append(varint: UInt64(request.node))
        append(fixed: request.incarnation)
        append(varint: request.sequence)
    }

    mutating func append(_ origin: Origin, as request: RequestID? = nil) {
        append(varint: UInt64(origin.node))
        append(text: origin.region)
        append(fixed: origin.receivedAt.milliseconds)
        append(request ?? origin.request)
    }

    mutating func append(_ targets: [Target]) {
        append(varint: UInt64(targets.count))
        for target in targets {
            append(target.state.rawValue)
            append(text: target.url)
        }
    }
}
