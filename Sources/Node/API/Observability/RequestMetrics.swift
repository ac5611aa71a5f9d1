package import Telemetry
package import Verification

/// What the components of the request path count.
package final class RequestMetrics {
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

    package private(set) var dispositions = Counters<Disposition>()
    package private(set) var refusals = Counters<RefusalKind>()
    package var opened: UInt64 = 0
    package var polls: UInt64 = 0
    /// Calls that were told to hold on and ask again.
    package var holds: UInt64 = 0
    /// Calls that were sent to another node or to their fallback URL.
    package var movedCalls: UInt64 = 0
    package var unauthenticated: UInt64 = 0
    package var malformed: UInt64 = 0

    package init() {}

    package func answered(_ route: RouteKind, status: Int, nanoseconds: UInt64) {
        requestTime[route.rawValue].observe(nanoseconds: nanoseconds)
        requests.add(route, status: status)
    }

    /// A request that led to no route.
    package func answeredNoRoute(status: Int) { requests.add(nil, status: status) }

    package func decided(_ disposition: Disposition) { dispositions.add(disposition) }

    package func refused(_ refusal: Refusal) { refusals.add(refusal.kind) }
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

    /// The requests of one route that got a status below 400.
    package func successes(of route: RouteKind) -> UInt64 {
        let start = (route.rawValue + 1) * RequestCounters.columns
        return zip(RequestCounters.statuses, values[start...]).filter { $0.0 < 400 }.map(\.1)
            .reduce(0, +)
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
