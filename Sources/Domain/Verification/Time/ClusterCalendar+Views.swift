/// Replaces the log times of what is about to be shown by their dates.
extension ClusterCalendar {
    package func dated(_ view: consuming AttemptView) -> AttemptView {
        guard lead > 0 else { return view }
        (view.openedAt, view.expiresAt) = dates(from: view.openedAt, to: view.expiresAt)
        if let time = view.outcome?.decidedAt { view.outcome?.decidedAt = date(of: time) }
        view.unconfirmedFraudAt = view.unconfirmedFraudAt.map(date(of:))
        view.fraudReportedAt = view.fraudReportedAt.map(date(of:))
        for position in view.disputes.indices {
            view.disputes[position].at = date(of: view.disputes[position].at)
        }
        return view
    }

    package func dated(_ proof: consuming Proof) -> Proof {
        (proof.issuedAt, proof.expiresAt) = dates(from: proof.issuedAt, to: proof.expiresAt)
        return proof
    }

    package func dated(_ line: consuming TimelineEntry) -> TimelineEntry {
        line.at = date(of: line.at)
        return line
    }

    package func dated(_ lock: SubjectLock) -> SubjectLock {
        SubjectLock(lock.cause, endsAt: lock.endsAt.map(date(of:)))
    }

    package func dated(_ refusal: Refusal) -> Refusal {
        switch refusal {
        case .subjectLocked(let lock): .subjectLocked(dated(lock))
        case .attemptLimit(let window, let end): .attemptLimit(window, until: date(of: end))
        case .dialLimit(let limit, let end): .dialLimit(limit, until: date(of: end))
        default: refusal
        }
    }

    /// The end was shown with the start, so no later correction may change it.
    private func dates(from start: LogTime, to end: LogTime) -> (LogTime, LogTime) {
        let first = date(of: start)
        return (first, first.advanced(byMilliseconds: end.milliseconds(since: start)))
    }
}
