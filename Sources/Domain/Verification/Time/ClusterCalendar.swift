/// Turns log time into the dates that users see, and knows how far those can be trusted.
///
/// Log time never runs back, so it keeps a lead after the clocks were ahead. A correction takes that lead off the dates
/// of all later entries. Earlier entries keep their dates, and so their responses keep their bytes.
package struct ClusterCalendar: Hashable, Sendable {
    private struct Correction: Hashable {
        let after: LogTime
        /// In milliseconds, with those of all earlier corrections.
        let lead: UInt64
    }

    /// Retention goes this far beyond the confirmed date, so a wrong clock deletes nothing that had a day left.
    private static let creditSeconds: UInt32 = 12 * 3600
    /// A longer gap between two entries may be a clock's leap; a smaller lead needs no correction.
    private static let toleranceSeconds: UInt32 = 1

    private var corrections: [Correction] = []
    /// Each runs from the confirmed date to the end of a leap, which may have corrected clocks that were behind.
    private var doubtful: [Range<LogTime>] = []
    /// A date that has held for longer than clocks stay wrong; `nil` until an entry of level 6 has a time.
    package private(set) var confirmed: LogTime?
    /// The date if every gap since `confirmed` was a leap; clocks that show less are not just correcting one.
    package private(set) var earliest = LogTime(milliseconds: 0)

    init() {}

    /// How far log time is ahead of new dates, in milliseconds.
    package var lead: UInt64 { corrections.last?.lead ?? 0 }
    var correctionCount: Int { corrections.count }

    package func date(of time: LogTime) -> LogTime {
        time.back(byMilliseconds: corrections.last { $0.after < time }?.lead ?? 0)
    }

    /// Entries with a wrong date count as made just before their correction.
    package func time(of date: LogTime) -> LogTime {
        let correction = corrections.last { $0.after.back(byMilliseconds: $0.lead) < date }
        return date.advanced(byMilliseconds: correction?.lead ?? 0)
    }

    /// The log time before which every entry is truly older than a date.
    package func cutoff(for date: LogTime) -> LogTime {
        let time = time(of: date)
        return doubtful.first { $0.contains(time) }?.lowerBound ?? time
    }

    /// The date that retention goes by at the current log time.
    package func trustedDate(at time: LogTime) -> LogTime {
        let date = time.back(byMilliseconds: lead)
        return min(date, confirmed?.advanced(bySeconds: Self.creditSeconds) ?? date)
    }

    /// How far retention is behind while it waits for a confirmed date, in seconds.
    package func retentionDelay(at time: LogTime) -> UInt64 {
        time.back(byMilliseconds: lead).milliseconds(since: trustedDate(at: time)) / 1000
    }

    /// Whether retention waits for a date that is so far beyond the last one before the leap.
    package func hasLeapt(to date: LogTime, byMoreThan seconds: UInt64) -> Bool {
        retentionDelay(at: date.advanced(byMilliseconds: lead)) > 0
            && date.back(bySeconds: seconds) > earliest
    }

    /// Moves the start of a period past the leaps that corrections after the first `known` have taken back.
    func skippingLeaps(after start: LogTime, known: Int) -> LogTime {
        corrections.indices.dropFirst(known).reduce(start) { start, at in
            let leap = corrections[at].lead - (at > 0 ? corrections[at - 1].lead : 0)
            let moved = start.advanced(byMilliseconds: leap)
            // Otherwise the period began after the leap.
            return moved <= corrections[at].after ? moved : start
        }
    }

    mutating func advance(from previous: LogTime, to time: LogTime) {
        if let confirmed {
            if time > previous.advanced(bySeconds: Self.creditSeconds) {
                let start = min(self.time(of: confirmed), previous)
                doubtful.removeAll { $0.lowerBound >= start }
                doubtful.append(start..<time)
            }
            let counted = min(time, previous.advanced(bySeconds: Self.toleranceSeconds))
            earliest = earliest.advanced(byMilliseconds: counted.milliseconds(since: previous))
            return
        }
        // The first entries of a new cluster have no time yet.
        earliest = previous.milliseconds > 0 ? previous : time
        if earliest.milliseconds > 0 { confirmed = earliest }
    }

    mutating func apply(_ command: ClockCommand, at time: LogTime) {
        switch command {
        case .setBack(let total):
            guard total > lead, total - lead > 1000 * Self.toleranceSeconds else { return }
            corrections.append(Correction(after: time, lead: total))
            let today = time.back(byMilliseconds: total)
            (confirmed, earliest) = (min(confirmed ?? today, today), min(earliest, today))
        case .confirm(let date, request: nil):
            (confirmed, earliest) = (max(confirmed ?? date, date), max(earliest, date))
        case .confirm(let date, request: .some): (confirmed, earliest) = (date, date)
        }
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(optional: confirmed) { $0.append(varint: $1.milliseconds) }
        bytes.append(varint: earliest.milliseconds)
        bytes.append(varint: UInt64(corrections.count))
        for correction in corrections {
            bytes.append(varint: correction.after.milliseconds)
            bytes.append(varint: correction.lead)
        }
        bytes.append(varint: UInt64(doubtful.count))
        for span in doubtful {
            bytes.append(varint: span.lowerBound.milliseconds)
            bytes.append(varint: span.upperBound.milliseconds(since: span.lowerBound))
        }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        if try reader.flag("confirmed date") {
            confirmed = LogTime(milliseconds: try reader.varint())
        }
        earliest = LogTime(milliseconds: try reader.varint())
        for _ in 0..<(try reader.count(ofAtLeast: 2)) {
            let (after, total) = (LogTime(milliseconds: try reader.varint()), try reader.varint())
            guard total > lead else { throw .invalid(field: "correction") }
            corrections.append(Correction(after: after, lead: total))
        }
        for _ in 0..<(try reader.count(ofAtLeast: 2)) {
            let start = LogTime(milliseconds: try reader.varint())
            doubtful.append(start..<start.advanced(byMilliseconds: try reader.varint()))
        }
    }
}
