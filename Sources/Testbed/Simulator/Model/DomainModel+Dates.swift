internal import Verification

extension DomainModel {
    /// Corrections of log time and the confirmed date, as `docs/internals/state-machine.md` has them.
    struct Dates {
        /// Each takes `leap` milliseconds off the dates after `time`.
        private(set) var corrections: [(index: UInt64, time: UInt64, leap: UInt64)] = []
        private(set) var lead: UInt64 = 0
        private var confirmed: UInt64 = 0
        private var doubtful: [Range<UInt64>] = []
        private var lastTime: UInt64 = 0

        func date(of time: UInt64) -> UInt64 {
            corrections.reduce(time) { $1.time < time ? $0 - $1.leap : $0 }
        }

        func time(of date: UInt64) -> UInt64 {
            var (total, time): (UInt64, UInt64) = (0, date)
            for correction in corrections {
                total += correction.leap
                if correction.time < date + total { time = date + total }
            }
            return time
        }

        func cutoff(for date: UInt64) -> UInt64 {
            let time = time(of: date)
            return doubtful.filter { $0.contains(time) }.map(\.lowerBound).min() ?? time
        }

        var trusted: UInt64 { min(lastTime - lead, confirmed > 0 ? confirmed + 43_200_000 : .max) }

        mutating func pass(_ time: UInt64, at level: FeatureLevel) {
            if confirmed > 0, time > lastTime + 43_200_000 {
                doubtful.append(min(self.time(of: confirmed), lastTime)..<time)
            }
            if confirmed == 0, level > .initial { confirmed = lastTime > 0 ? lastTime : time }
            lastTime = time
        }

        mutating func apply(_ command: ClockCommand, index: UInt64) {
            switch command {
            case .setBack(let total) where total > lead + 1000:
                corrections.append((index, lastTime, total - lead))
                (lead, confirmed) = (total, min(confirmed, lastTime - total))
            case .setBack: break
            case .confirm(let date, _): confirmed = max(confirmed, date.milliseconds)
            }
        }

        /// A subject as of an entry: locks from before a leap do not count it.
        func correcting(_ subject: Subject, through last: UInt64 = .max) -> Subject {
            var subject = subject
            for (index, time, leap) in corrections where index > subject.index && index <= last {
                func skipped(after start: UInt64) -> UInt64 { start + leap <= time ? leap : 0 }
                subject.failedAt += skipped(after: subject.failedAt)
                for (flow, count) in subject.counts {
                    subject.counts[flow]?.failedAt += skipped(after: count.failedAt)
                }
                if let start = subject.fraudBegan, subject.fraudEnds > 0 {
                    subject.fraudBegan = start + skipped(after: start)
                    subject.fraudEnds += skipped(after: start)
                }
            }
            return subject
        }
    }
}
