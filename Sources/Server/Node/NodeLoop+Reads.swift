import Reactor
import Replica
import Verification

/// Requests that wait until the state may be read, or for an attempt's record.
extension NodeLoop {
    func read(_ read: Exchange.Read, _ connection: HTTPConnection) {
        guard !replica.isCutOffByDisk else {
            giveUp(read, connection, else: .diskStalled(retryAfter: 2))
            return
        }
        connection.exchange?.step = .reading(read)
        let maxHold: Duration? =
            switch read {
            case .attempt, .timeline, .open: nil
            case .callback(_, let form), .poll(_, let form): form.maxHold
            }
        replica.beginRead(context: connection.context, maxHold: maxHold, at: now)
    }

    /// The state may be read now, or could not be made linearizable in time.
    func readIsDone(_ completion: ReadCompletion) {
        guard let connection = connections.find(context: completion.context),
            case .reading(let read) = connection.exchange?.step
        else { return }
        guard completion.isReady else {
            giveUp(read, connection)
            return
        }
        finish(read, connection)
    }

    /// The hold is over for a read: a call is told to hold on, where its platform has words for that.
    private func giveUp(
        _ read: Exchange.Read,
        _ connection: HTTPConnection,
        else problem: Problem? = nil
    ) {
        switch read {
        case .attempt, .timeline, .open: answer(connection, (problem ?? timedOut()).response)
        case .callback(let callback, let form):
            undecided(callback, as: nil, form, connection, else: problem)
        case .poll(let callback, let form): holdOn(callback, form, connection, else: problem)
        }
    }

    /// What waits for an attempt's record cannot have it for now.
    private func giveUp(
        _ loading: Exchange.Loading,
        _ connection: HTTPConnection,
        else problem: Problem
    ) {
        switch loading {
        case .read(let read): giveUp(read, connection, else: problem)
        case .request(let route, let request):
            do throws(Problem) {
                try postpone(route, request, else: problem, connection)
            } catch {
                answer(connection, error.response)
            }
        }
    }

    /// Whether an attempt can be read from the state now; if not, its record is read from the disk
    /// first, and the request goes on then.
    func isAvailable(
        _ attempt: AttemptID,
        _ loading: Exchange.Loading,
        _ connection: HTTPConnection
    ) -> Bool {
        switch replica.makeAvailable(attempt, context: connection.context, at: now) {
        case .ready: return true
        case .loading:
            connection.exchange?.step = .loading(loading)
            needsTurn = true
            return false
        case .refused:
            giveUp(loading, connection, else: .overloaded(retryAfter: 1))
            return false
        }
    }

    /// A record is in memory, or could not be read in time.
    func loadIsDone(_ completion: LoadCompletion) {
        guard let connection = connections.find(context: completion.context),
            case .loading(let loading) = connection.exchange?.step
        else { return }
        guard completion.isReady else {
            giveUp(loading, connection, else: .recordUnread(retryAfter: 1))
            return
        }
        connection.exchange?.step = nil
        needsTurn = true
        switch loading {
        case .read(let read): finish(read, connection)
        case .request(let route, let request):
            do throws(Problem) {
                try serve(route, request, connection)
            } catch {
                answer(connection, error.response)
            }
        }
    }

    func finish(_ read: Exchange.Read, _ connection: HTTPConnection) {
        guard isAvailable(read.attemptID, .read(read), connection) else { return }
        switch read {
        case .attempt(let attempt): showAttempt(attempt, connection)
        case .timeline(let attempt): showTimeline(attempt, connection)
        case .callback(let callback, let form):
            guard replica.machine.state(of: callback.attempt) != nil else {
                refuseUnknown(callback.attempt, connection)
                return
            }
            take(callback, form, connection)
            needsTurn = true
        case .open(let attempt, let request):
            do throws(Problem) {
                try open(attempt, request, connection, isLevelCurrent: true)
            } catch {
                answer(connection, error.response)
            }
            needsTurn = true
        case .poll(let callback, let form):
            guard
                let known = replica.machine.pollAnswer(
                    for: callback.attempt,
                    call: callback.call,
                    isFallback: callback.isFallback
                )
            else {
                metrics.refused(.unknownAttempt)
                answer(connection, Problem.unknownAttempt.response)
                return
            }
            answerPoll(known, callback, form, connection)
        }
    }

    private func refuseUnknown(_ attempt: AttemptID, _ connection: HTTPConnection) {
        let refusal: Refusal =
            replica.machine.retention.refuses(attempt) ? .tooOld : .unknownAttempt
        metrics.refused(refusal)
        answer(connection, Problem(refusal).response)
    }

    func showAttempt(_ attempt: AttemptID, _ connection: HTTPConnection) {
        guard let view = replica.machine.attempt(attempt) else {
            answer(connection, Problem.unknownAttempt.response)
            return
        }
        answer(connection, json(AttemptBody.bytes(view)))
    }

    func showTimeline(_ attempt: AttemptID, _ connection: HTTPConnection) {
        guard let entries = replica.machine.timeline(attempt) else {
            answer(connection, Problem.unknownAttempt.response)
            return
        }
        answer(connection, json(TimelineBody.bytes(attempt, entries)))
    }
}

extension Exchange.Read {
    fileprivate var attemptID: AttemptID {
        switch self {
        case .attempt(let attempt), .timeline(let attempt), .open(let attempt, _): attempt
        case .callback(let callback, _), .poll(let callback, _): callback.attempt
        }
    }
}
