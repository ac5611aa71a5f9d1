internal import Verification

/// Knows what the checker was asked and has answered, and checks each commit of an entry against that.
struct CheckWitness: Hashable {
    /// An attempt and its subject at one moment.
    struct Standing {
        let state: AttemptState?
        let triesLeft: Int
        let failures: Int
        let isLocked: Bool
        /// The newest dial that may have a call.
        let dial: Dial?

        init(of attempt: AttemptID, in machine: borrowing StateMachine) {
            let (view, subject) = (
                machine.attempt(attempt), machine.subject("ann", at: machine.time)
            )
            (state, triesLeft) = (view?.state, Int(view?.triesLeft ?? 0))
            (failures, isLocked) = (Int(subject.failures), subject.isLocked)
            dial = view?.dialing?.dials.last { $0.status == .pending || $0.status == .placed }
        }
    }

    struct Commit {
        let callback: Callback
        let applied: Applied
        let before: Standing
        let after: Standing
    }

    private struct Entry: Hashable {
        let attempt: AttemptID
        let key: CallbackKey
    }

    private var requests: [AttemptID: Int] = [:]
    /// The entries whose verdict would be in time.
    private var open: Set<Entry> = []
    private var answered: Set<Entry> = []
    /// The calls that were told to call later, or are being ended as machines; their verdicts come too late.
    private var dismissed: Set<String> = []

    var hasOpenChecks: Bool { !open.isEmpty }

    mutating func dismiss(_ call: String) { dismissed.insert(call) }

    mutating func endOpenChecks() { open = [] }

    /// - Returns: the rules that the commit has broken.
    mutating func observe(_ commit: Commit, _ scenario: Scenario) -> [Rule] {
        let (callback, before, after) = (commit.callback, commit.before, commit.after)
        let entry = Entry(attempt: callback.attempt, key: callback.key)
        let isServed = callback.call == nil || before.dial.map { $0.call == callback.call } ?? true
        let isInTime =
            open.contains(entry) && !before.isLocked && isServed
            && callback.call.map(dismissed.contains) != true
        var holds = effects(of: commit, isInTime: isInTime)
        switch commit.applied {
        case .reserved:
            open.insert(entry)
            requests[entry.attempt, default: 0] += 1
            let held = open.count { $0.attempt == entry.attempt }
            holds += [
                (.tooManyChecks, requests[entry.attempt, default: 0] <= scenario.maxTries + 3),
                (
                    .needlessCheck,
                    after.state == .open && !after.isLocked && !answered.contains(entry)
                ),
                (.unreservedCheck, held <= after.triesLeft),
                (.unreservedCheck, open.count + after.failures <= Scenario.maxFailures),
            ]
        case .decided(let decision):
            open.remove(entry)
            answered.insert(entry)
            if decision.answer.prompt == .error, let call = callback.call { dismissed.insert(call) }
        default: break
        }
        return holds.filter { !$1 }.map(\.0)
    }

    /// Compares what a commit did to the attempt and the subject with what its entry allows.
    private func effects(of commit: Commit, isInTime: Bool) -> [(Rule, Bool)] {
        let (before, after) = (commit.before, commit.after)
        let wasOpen = before.state == .open
        let isVerified = wasOpen && after.state == .verified
        let (tries, failures) = (
            before.triesLeft - after.triesLeft, after.failures - before.failures
        )
        switch commit.callback.entry {
        case .right where isInTime: return [(.verdictIgnored, isVerified == wasOpen)]
        case .wrong where isInTime:
            return [
                (.verifiedWithoutRight, !isVerified),
                (.verdictIgnored, tries == (wasOpen ? 1 : 0) && failures == 1),
            ]
        // After a few incomplete entries each uses a try, and a fraud report decides.
        case .incomplete, .fraudKey: return [(.verifiedWithoutRight, !isVerified)]
        default:
            let isFree =
                tries == 0 && failures == 0 && (after.state == before.state || after.isLocked)
            return [
                (.verifiedWithoutRight, !isVerified), (.failedCheckCosts, isFree || isVerified),
            ]
        }
    }
}
