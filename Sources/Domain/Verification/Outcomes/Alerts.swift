/// An event other than an outcome that other systems have to act on.
package enum AlertType: UInt8, Hashable, Sendable {
    /// Once per attempt, also after its decision.
    case fraudReported = 1
    /// The attempt has caused a lock of its subject.
    case subjectLocked = 2

    package var name: String {
        switch self {
        case .fraudReported: "fraud_reported"
        case .subjectLocked: "subject_locked"
        }
    }
}

extension StateMachine {
    /// `isFraud` says that a fraud report is the cause of a lock.
    mutating func raise(
        _ alert: AlertType,
        isFraud: Bool = false,
        for position: Int,
        at moment: Moment
    ) {
        guard clusterRules.hasAlerts else { return }
        var entry: [UInt8] = []
        FeedEntry.encode(
            .alert(alert),
            of: attempts[position],
            isFraud: isFraud,
            at: moment,
            into: &entry
        )
        append(entry, to: .alerts, at: moment.time)
    }
}
