/// Milliseconds since the Unix epoch as the log has it: the leader's clock, stamped on each entry,
/// never running backwards.
///
/// Deadlines compare with this and nothing else. `ClusterCalendar` gives its date, which users see instead.
public struct LogTime: Hashable, Comparable, Sendable {
    /// Since the Unix epoch.
    public var milliseconds: UInt64
    /// So many milliseconds after the Unix epoch.
    public init(milliseconds: UInt64) { self.milliseconds = milliseconds }
    /// Earlier ones come first.
    @inlinable public static func < (a: LogTime, b: LogTime) -> Bool {
        a.milliseconds < b.milliseconds
    }
    /// Stops at the end of time rather than trap: a time in the log is what a peer wrote.
    @inlinable public func advanced(bySeconds seconds: UInt32) -> LogTime {
        advanced(byMilliseconds: UInt64(seconds) * 1000)
    }
    /// The same for a span in milliseconds.
    @inlinable public func advanced(byMilliseconds span: UInt64) -> LogTime {
        let (sum, overflows) = milliseconds.addingReportingOverflow(span)
        return LogTime(milliseconds: overflows ? .max : sum)
    }
    /// Stops at the beginning of time.
    @inlinable public func back(byMilliseconds span: UInt64) -> LogTime {
        LogTime(milliseconds: milliseconds - min(milliseconds, span))
    }
    /// Zero unless the other time is earlier.
    @inlinable public func milliseconds(since other: LogTime) -> UInt64 {
        back(byMilliseconds: other.milliseconds).milliseconds
    }
}

/// A time that somebody claims: a node's own clock at receipt, or a platform's.
///
/// Milliseconds since the Unix epoch; shown to people, never compared with a deadline.
public struct WallTime: Hashable, Sendable {
    /// Since the Unix epoch.
    public var milliseconds: UInt64
    /// So many milliseconds after the Unix epoch.
    public init(milliseconds: UInt64) { self.milliseconds = milliseconds }
}

/// The place of an entry in the replicated log, 1 or more.
public struct EntryIndex: Hashable, Comparable, Sendable {
    /// Counted from 1.
    public var number: UInt64
    /// The index with this number.
    public init(_ number: UInt64) { self.number = number }
    /// In the order of the log.
    @inlinable public static func < (a: EntryIndex, b: EntryIndex) -> Bool {
        a.number < b.number
    }
}

/// A caller-chosen name of an attempt: 1–128 characters of `A-Z a-z 0-9 . _ : -`.
///
/// Not `.` or `..`: in a URL they mean another place.
public struct AttemptID: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let text: String
    /// - Returns: `nil` if the text is not an attempt ID.
    package init?(_ text: String) {
        guard Token.isValid(text: text), text.utf8.count > 2 || text != "." && text != ".." else {
            return nil
        }
        self.text = text
    }
    package init?(_ text: Substring) { self.init(String(text)) }
    /// By their texts.
    public static func < (a: AttemptID, b: AttemptID) -> Bool { a.text < b.text }
    /// As log lines and traces show it.
    public var description: String { text }
}

/// The form of attempt IDs and other names: 1–128 characters of `A-Z a-z 0-9 . _ : -`.
package enum Token {
    package static let maxLength = 128
    @inlinable package static func isValid(_ bytes: some Collection<UInt8>) -> Bool {
        var length = 0
        for byte in bytes {
            length += 1
            guard length <= maxLength, isTokenByte(byte) else { return false }
        }
        return length > 0
    }
    /// The same for a string, several times faster.
    package static func isValid(text: String) -> Bool {
        let bytes = text.utf8.span
        guard (1...maxLength).contains(bytes.count) else { return false }
        for index in bytes.indices where !isTokenByte(bytes[index]) { return false }
        return true
    }
    @inlinable package static func isTokenByte(_ byte: UInt8) -> Bool {
        // One bit a byte: `-.0-9:` below 0x40, and `A-Z_a-z` above.
        let bits: UInt64 = byte < 0x40 ? 0x07ff_6000_0000_0000 : 0x07ff_fffe_87ff_fffe
        return byte < 0x80 && bits &>> UInt64(byte) & 1 == 1
    }
}

/// The form of call IDs, wide enough for a SIP Call-ID.
package enum CallID {
    package static let form = "1 to 256 visible ASCII characters"

    package static func isValid(_ bytes: ArraySlice<UInt8>) -> Bool {
        (1...256).contains(bytes.count) && bytes.allSatisfy { (0x21...0x7e).contains($0) }
    }

    package static func isValid(_ text: String.UTF8View) -> Bool { isValid(ArraySlice(text)) }

    /// As a part of a callback key, in which a slash separates the parts.
    static func escaped(_ call: String) -> String {
        let bytes = call.utf8.span
        guard
            bytes.indices.contains(where: {
                bytes[$0] == UInt8(ascii: "/") || bytes[$0] == UInt8(ascii: "%")
            })
        else { return call }
        return call.map { $0 == "/" ? "%2F" : $0 == "%" ? "%25" : String($0) }.joined()
    }
}

/// Where and when a command was received; `request` tells a command that was proposed twice from
/// a callback that a platform sent twice.
package struct Origin: Hashable, Sendable {
    package var node: UInt32
    package var region: String
    package var receivedAt: WallTime
    package var request: RequestID
    /// The API client or signing key that sent the command; needs level 2, and is no part of its meaning.
    package var client: String?
    package init(node: UInt32, region: String, receivedAt: WallTime, request: RequestID) {
        self.node = node
        self.region = region
        self.receivedAt = receivedAt
        self.request = request
    }
}

/// Names one request at one node in one run of its process, so that a follower finds the answer to
/// its own request in the log, and a command proposed again after a lost forward counts once.
public struct RequestID: Hashable, Sendable {
    package var node: UInt32
    /// Drawn anew each time the process starts.
    package var incarnation: UInt64
    package var sequence: UInt64
    package init(node: UInt32, incarnation: UInt64, sequence: UInt64) {
        self.node = node
        self.incarnation = incarnation
        self.sequence = sequence
    }
}
