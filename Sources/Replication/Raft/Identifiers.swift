// Small values that every room compares are public, here and elsewhere: of a `package` type other modules find `==`, `<` and
// the hash at run time only (Swift 6.3).

/// A leader's time of office; at most one leader is elected in each (dissertation §3.3).
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Counted up from 0, with each election.
    public var number: UInt64
    /// The term with this number.
    public init(_ number: UInt64) { self.number = number }
    /// Before the first election.
    public static let zero = Term(0)
    /// Earlier terms come first.
    @inlinable public static func < (a: Term, b: Term) -> Bool { a.number < b.number }
    /// The term after this one.
    @inlinable public var next: Term { Term(number + 1) }
    /// As log lines and traces show it.
    public var description: String { "\(number)" }
}

/// A place in the replicated log.
///
/// Index 1 is the first entry; 0 is before the log.
public struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Counted from 1.
    public var number: UInt64
    /// The index with this number.
    public init(_ number: UInt64) { self.number = number }
    /// Before the first entry.
    public static let zero = LogIndex(0)
    /// In the order of the log.
    @inlinable public static func < (a: LogIndex, b: LogIndex) -> Bool { a.number < b.number }
    /// The index after this one.
    @inlinable public var next: LogIndex { LogIndex(number + 1) }
    /// The index before this one.
    ///
    /// - Precondition: not zero.
    @inlinable public var previous: LogIndex { LogIndex(number - 1) }
    /// So many entries later, or earlier if negative.
    @inlinable public func advanced(by n: Int) -> LogIndex {
        LogIndex(UInt64(Int64(number) + Int64(n)))
    }
    /// The number of entries after `other` up to and including this one; negative if before it.
    @inlinable public func distance(from other: LogIndex) -> Int {
        Int(Int64(number) - Int64(other.number))
    }
    /// As log lines and traces show it.
    public var description: String { "\(number)" }
}

/// A node's number in its cluster; from the configuration, 1 or more.
///
/// 0 stands for no node.
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// As the configuration has it.
    public var number: UInt32
    /// The node with this number.
    public init(_ number: UInt32) { self.number = number }
    /// By number.
    @inlinable public static func < (a: NodeID, b: NodeID) -> Bool { a.number < b.number }
    /// As log lines and traces show it.
    public var description: String { "n\(number)" }
}

/// A point on this process's monotonic clock.
///
/// Never compared with a wall clock or with log time.
public struct Instant: Hashable, Comparable, Sendable {
    /// Nanoseconds since an arbitrary start.
    public var nanoseconds: UInt64
    /// So many nanoseconds after the start of the clock.
    public init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }
    /// A deadline that never comes.
    public static let distantFuture = Instant(nanoseconds: .max)
    /// Earlier ones come first.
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
    /// This point moved forward by a span; a negative one counts as none.
    @inlinable public func advanced(by span: Duration) -> Instant {
        // Up to 18 s, this needs no 128-bit division.
        if let attoseconds = UInt64(exactly: span.attoseconds) {
            return advanced(nanoseconds: attoseconds / 1_000_000_000)
        }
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
    /// Since the Unix epoch.
    public var milliseconds: UInt64
    /// So many milliseconds after the Unix epoch.
    public init(milliseconds: UInt64) { self.milliseconds = milliseconds }
    /// Before any entry.
    public static let zero = Timestamp(milliseconds: 0)
    /// Earlier ones come first.
    @inlinable public static func < (a: Timestamp, b: Timestamp) -> Bool {
        a.milliseconds < b.milliseconds
    }
    /// As log lines and traces show it.
    public var description: String { "\(milliseconds)" }
}
