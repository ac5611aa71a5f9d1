import Text

/// Counts of the outcomes of a period, taken from the feed's pages.
package struct Summary: Sendable {
    package enum Dimension: String, Sendable, CaseIterable {
        case flow, state, cause, carrier, country, region, hour, day
    }

    /// A value is absent if it is not known, or was not asked for.
    package struct Group: Sendable {
        package let flow: String?
        package let state: AttemptState?
        package let cause: OutcomeCause?
        package let carrier: String?
        package let callingCode: UInt16?
        package let region: String?
        /// The start of its hour, or else of its day, in milliseconds since the Unix epoch.
        package let start: UInt64
        package fileprivate(set) var count: UInt64 = 0
        package fileprivate(set) var verified: UInt64 = 0
    }

    private struct Key: Hashable {
        var flow: String?, state: AttemptState?, cause: OutcomeCause?, carrier: String?
        var callingCode: UInt16?, region: String?, start: UInt64 = 0
    }

    package static let maxGroups = 10_000

    package let dimensions: [Dimension]
    /// The dates of the decisions, in milliseconds since the Unix epoch.
    package let period: Range<UInt64>
    /// Only their outcomes are counted.
    package var allowedFlows = FlowFilter.all
    /// In the order of their first outcomes.
    package private(set) var groups: [Group] = []
    private var positions: [Key: Int] = [:]

    package init(by dimensions: [Dimension], period: Range<UInt64>) {
        (self.dimensions, self.period) = (dimensions, period)
    }

    package var isTooLarge: Bool { groups.count > Self.maxGroups }

    /// The period in log time.
    package func times(_ calendar: ClusterCalendar) -> Range<LogTime> {
        let start = calendar.time(of: LogTime(milliseconds: period.lowerBound))
        return start..<max(start, calendar.time(of: LogTime(milliseconds: period.upperBound)))
    }

    /// Counts the outcomes of a loaded page.
    ///
    /// - Returns: whether later pages may have more.
    package mutating func count(page: UInt64, of machine: borrowing StateMachine) -> Bool {
        let (calendar, times) = (machine.calendar, times(machine.calendar))
        let first = max(times.lowerBound, machine.retention.forgetMark)
        let (flows, restores) = (machine.flowList, machine.restores)
        let sequences = machine.feed.sequences(ofPage: page)
        return machine.readFeedPage(page) { _, reader throws(CommandDecodeError) in
            for sequence in sequences {
                var entry = try FeedEntry(from: &reader)
                entry.cause = restores.cause(ofItem: sequence, stored: entry.cause)
                guard entry.flow < flows.count else { throw .invalid(field: "feed") }
                let time = entry.moment.time
                guard time < times.upperBound else { return false }
                if time >= first, allowedFlows.allows(flows[entry.flow].definition.name) {
                    count(entry, flow: flows[entry.flow], date: calendar.date(of: time))
                }
            }
            return true
        } ?? true
    }

    private mutating func count(_ entry: FeedEntry, flow: FlowReference, date: LogTime) {
        var key = Key()
        let time = date.milliseconds
        for dimension in dimensions {
            switch dimension {
            case .flow: key.flow = flow.definition.name
            case .state: key.state = entry.state
            case .cause: key.cause = entry.cause
            case .carrier:
                if !entry.carrier.isEmpty {
                    key.carrier = String(bounded: entry.carrier)
                }
            case .country: if entry.callingCode > 0 { key.callingCode = entry.callingCode }
            case .region: if !entry.region.isEmpty { key.region = String(bounded: entry.region) }
            case .hour: key.start = time - time % 3_600_000
            case .day: key.start = max(key.start, time - time % 86_400_000)
            }
        }
        let position = positions[key] ?? groups.count
        if position == groups.count {
            positions[key] = position
            groups.append(
                Group(
                    flow: key.flow,
                    state: key.state,
                    cause: key.cause,
                    carrier: key.carrier,
                    callingCode: key.callingCode,
                    region: key.region,
                    start: key.start
                )
            )
        }
        groups[position].count += 1
        if entry.state == .verified { groups[position].verified += 1 }
    }
}
