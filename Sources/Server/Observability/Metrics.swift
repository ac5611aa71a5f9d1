package import Verification

/// What a node counts and measures about itself.
///
/// Owned by the node's one thread: every update is an addition in place. `MetricsPage` reads all
/// other values from their owners.
package struct Metrics {
    /// One counter for each case of an enum with small raw values.
    package struct Counters<Label: RawRepresentable & CaseIterable>
    where Label.RawValue: BinaryInteger {
        private var values = [UInt64](
            repeating: 0,
            count: Label.allCases.reduce(0) { max($0, Int($1.rawValue) + 1) }
        )

        mutating func add(_ label: Label) { values[Int(label.rawValue)] += 1 }

        package func series(named name: (Label) -> String) -> [(String, UInt64)] {
            Label.allCases.map { (name($0), values[Int($0.rawValue)]) }
        }
    }

    /// From the whole request's arrival to its answer's last byte being handed to the socket.
    package private(set) var requestTime: [Histogram] = Array(
        repeating: Histogram(),
        count: RouteKind.allCases.count
    )
    package private(set) var requests = RequestCounters()
    /// From a proposal to the moment this node knows that it is committed.
    package var commitTime = Histogram()
    /// One `fdatasync` of the journal.
    package var syncTime = Histogram()
    /// One batch's syncs of the intake.
    package var intakeSyncTime = Histogram()
    /// Applying one batch of committed entries.
    package var applyTime = Histogram()
    /// One turn of the node's loop: from the end of its wait for events to the beginning of the next.
    package private(set) var turnTime = Histogram()
    /// The longest turn so far, in nanoseconds.
    package private(set) var longestTurn: UInt64 = 0
    /// What consensus, checkpoints and merges took of each turn.
    package private(set) var replicaTime = Histogram()
    /// The most of it so far, in nanoseconds.
    package private(set) var longestReplicaTurn: UInt64 = 0

    package private(set) var dispositions = Counters<Disposition>()
    package private(set) var refusals = Counters<RefusalKind>()
    var outcomes = OutcomeMetrics()
    package var opened: UInt64 = 0
    package var polls: UInt64 = 0
    /// Calls that were told to hold on and ask again.
    package var holds: UInt64 = 0
    /// Calls that were sent to another node or to their fallback URL.
    package var movedCalls: UInt64 = 0
    package var unauthenticated: UInt64 = 0
    package var malformed: UInt64 = 0

    package var electionsStarted: UInt64 = 0
    package var electionsWon: UInt64 = 0
    package var leaderChanges: UInt64 = 0

    package var stateBytesWritten: UInt64 = 0
    package var journalBytesWritten: UInt64 = 0
    package var journalSyncs: UInt64 = 0
    package var logDamages: UInt64 = 0
    package var intakeDamages: UInt64 = 0

    /// Times that no majority of the nodes had the same digest.
    package var digestDisputes: UInt64 = 0

    /// What earlier loops of this process counted; the page adds it.
    package var history = MetricsHistory()

    package init() {}

    package mutating func answered(_ route: RouteKind, status: Int, nanoseconds: UInt64) {
        requestTime[route.rawValue].observe(nanoseconds: nanoseconds)
        requests.add(route, status: status)
    }

    /// A request that led to no route.
    package mutating func answeredNoRoute(status: Int) { requests.add(nil, status: status) }

    package mutating func turned(nanoseconds: UInt64) {
        turnTime.observe(nanoseconds: nanoseconds)
        longestTurn = max(longestTurn, nanoseconds)
    }

    package mutating func replicaTurned(nanoseconds: UInt64) {
        replicaTime.observe(nanoseconds: nanoseconds)
        longestReplicaTurn = max(longestReplicaTurn, nanoseconds)
    }

    package mutating func decided(_ disposition: Disposition) { dispositions.add(disposition) }

    package mutating func refused(_ refusal: Refusal) { refusals.add(refusal.kind) }
}

/// Requests by route and status.
///
/// The statuses are a closed list, so that what a client sends cannot make the series grow.
package struct RequestCounters {
    static let statuses = [
        200, 201, 204, 400, 401, 403, 404, 405, 408, 409, 410, 413, 415, 422, 429, 431, 500, 503,
        507,
    ]
    private static let columns = statuses.count + 1
    private var values: [UInt64] = Array(
        repeating: 0,
        count: (RouteKind.allCases.count + 1) * columns
    )

    mutating func add(_ route: RouteKind?, status: Int) {
        let row = route.map { $0.rawValue + 1 } ?? 0
        let column = RequestCounters.statuses.firstIndex(of: status) ?? RequestCounters.columns - 1
        values[row * RequestCounters.columns + column] += 1
    }

    /// Calls `body` with every series: `rate()` misses the first event of one that appears with it.
    package func forEach(_ body: (_ route: String, _ status: String, UInt64) -> Void) {
        for row in 0...RouteKind.allCases.count {
            for column in 0..<RequestCounters.columns {
                let value = values[row * RequestCounters.columns + column]
                let route = row == 0 ? "none" : RouteKind.allCases[row - 1].name
                let isListed = column < RequestCounters.statuses.count
                body(route, isListed ? String(RequestCounters.statuses[column]) : "other", value)
            }
        }
    }
}
