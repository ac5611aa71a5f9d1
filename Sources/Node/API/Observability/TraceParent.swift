import HTTP
import Text

/// Reads the header `traceparent` of W3C Trace Context.
enum TraceParent {
    /// The digits of the version, the trace ID, the parent ID and the flags.
    private static let lengths = [2, 32, 16, 2]

    /// `nil` unless the request has exactly one such header, and it is valid.
    static func traceID(in headers: Headers) -> String? {
        guard headers.count("traceparent") == 1, let value = headers.firstBytes("traceparent")
        else { return nil }
        let parts = value.split(
            separator: UInt8(ascii: "-"),
            maxSplits: lengths.count,
            omittingEmptySubsequences: false
        )
        let known = parts.prefix(lengths.count)
        guard known.map(\.count) == lengths, known.joined().allSatisfy(isLowercaseHex) else {
            return nil
        }
        let version = String(bounded: parts[0])
        // Only a later version may have more fields.
        guard version != "ff", version != "00" || parts.count == lengths.count,
            !isZero(parts[1]), !isZero(parts[2])
        else { return nil }
        return String(bounded: parts[1])
    }

    private static func isLowercaseHex(_ byte: UInt8) -> Bool {
        "0123456789abcdef".utf8.contains(byte)
    }

    private static func isZero(_ digits: some Sequence<UInt8>) -> Bool {
        digits.allSatisfy { $0 == UInt8(ascii: "0") }
    }
}
