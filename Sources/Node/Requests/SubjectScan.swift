internal import Verification

/// Reads a subject's locks, and the limit on calls to the number of its newest dial.
struct SubjectScan {
    /// Each attempt can take a disk read, and a subject that only ever calls in has no dial to find.
    private static let maxAttempts = 10

    private let subject: String
    private let time: LogTime
    private let callsPerNumber: FlowLimits.Window?
    private var view: SubjectView?
    private var nextAttempt: AttemptID?
    private var attemptsRead = 0
    private var destination: Destination?

    /// Without `callsPerNumber`, it reads only the subject's own record.
    init(_ subject: String, at time: LogTime, callsPerNumber: FlowLimits.Window?) {
        self.subject = subject
        self.time = time
        self.callsPerNumber = callsPerNumber
    }

    mutating func run(_ machine: borrowing StateMachine) -> Scan {
        guard var view else {
            if machine.isUnloaded(.subject(subject)) { return .needs(.subject(subject)) }
            self.view = machine.subject(subject, at: time)
            nextAttempt = self.view?.newestAttempt
            return run(machine)
        }
        guard let callsPerNumber else { return .done(.subject(view)) }
        while destination == nil, attemptsRead < Self.maxAttempts, let id = nextAttempt {
            if machine.isUnloaded(.attempt(id)) { return .needs(.attempt(id)) }
            let hit = machine.hit(id, subject: subject)
            destination = hit?.view.dialing?.destination
            nextAttempt = hit?.previousOfSubject
            attemptsRead += 1
        }
        if let destination {
            let key = RecordKey.number(destination.digest)
            if machine.isUnloaded(key) { return .needs(key) }
            view.dialLimitUntil = machine.endOfCallLimit(for: destination, callsPerNumber, at: time)
        }
        return .done(.subject(view))
    }
}
