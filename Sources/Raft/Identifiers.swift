// Small values that every room compares are public, here and elsewhere: of a `package` type other modules find `==`, `<` and
// the hash at run time only (Swift 6.3).

/// A leader's time of office; at most one leader is elected in each (dissertation §3.3).
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
    public static let zero = Term(0)
    @inlinable public static func < (a: Term, b: Term) -> Bool { a.number < b.number }
    @inlinable public var next: Term { Term(number + 1) }
    public var description: String { "\(number)" }
}

/// A place in the replicated log.
///
/// Index 1 is the first entry; 0 is before the log.
public struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
    public static let zero = LogIndex(0)
    @inlinable public static func < (a: LogIndex, b: LogIndex) -> Bool { a.number < b.number }
    @inlinable public var next: LogIndex { LogIndex(number + 1) }
    /// The index before this one.
    ///
    /// - Precondition: not zero.
    @inlinable public var previous: LogIndex { LogIndex(number - 1) }
    @inlinable public func advanced(by n: Int) -> LogIndex {
        LogIndex(UInt64(Int64(number) + Int64(n)))
    }
    /// The number of entries after `other` up to and including this one; negative if before it.
    @inlinable public func distance(from other: LogIndex) -> Int {
        Int(Int64(number) - Int64(other.number))
    }
    public var description: String { "\(number)" }
}

/// A node's number in its cluster; from the configuration, 1 or more.
///
/// 0 stands for no node.
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    @inlinable public static func < (a: NodeID, b: NodeID) -> Bool { a.number < b.number }
    public var description: String { "n\(number)" }
}

/// A point on this process's monotonic clock.
///
/// Never compared with a wall clock or with log time.
public struct Instant: Hashable, Comparable, Sendable {
    /// Nanoseconds since an arbitrary start.
    public var nanoseconds: UInt64
    public init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }
    public static let distantFuture = Instant(nanoseconds: .max)
    @inlinable public static func < (a: Instant, b: Instant) -> Bool {
        a.nanoseconds < b.nanoseconds
    }
    /// This point moved forward by a span; stays at `distantFuture` instead of wrapping.
    @inlinable public func advanced(bySeconds seconds: UInt64 = 0, nanoseconds: UInt64) -> Instant {
        let (sum, over) = self.nanoseconds.addingReportingOverflow(
            seconds &* 1_000_000_000 &+ nanoseconds
        )
        return over ? .distantFuture : Instant(nanoseconds: sum)
    }
    @inlinable public func advanced(by span: Duration) -> Instant {
        let parts = span.components
        return advanced(
            bySeconds: UInt64(max(0, parts.seconds)),
            nanoseconds: UInt64(max(0, parts.attoseconds)) / 1_000_000_000
        )
    }
    /// Nanoseconds from `earlier` to here; 0 if `earlier` is later.
    @inlinable public func nanoseconds(since earlier: Instant) -> UInt64 {
        nanoseconds > earlier.nanoseconds ? nanoseconds - earlier.nanoseconds : 0
    }
}

/// A leader's clock as an entry carries it: milliseconds since the Unix epoch, never running
/// backwards along the log.
///
/// Opaque to consensus but for its order.
public struct Timestamp: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var milliseconds: UInt64
    public init(milliseconds: UInt64) { self.milliseconds = milliseconds }
    public static let zero = Timestamp(milliseconds: 0)
    @inlinable public static func < (a: Timestamp, b: Timestamp) -> Bool {
        a.milliseconds < b.milliseconds
    }
    public var description: String { "\(milliseconds)" }
}
