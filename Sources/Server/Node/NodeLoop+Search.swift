import Configuration
import HTTP
import Raft
import Replica
import Requests
import Verification

/// Finds attempts, and shows, unlocks and erases subjects.
extension NodeLoop {
    /// How long an erasure waits for the other members; it spans several of their pings.
    private static let erasureWait = Duration.seconds(2)

    func findAttempts(_ request: Request, _ exchange: Exchange) throws(Problem) {
        try requireAllFlows(exchange)
        let search = try AttemptSearch(query: request.query)
        run(search.query, exchange) { [unowned self] reply, exchange in
            guard case .attempts(let views, let next) = reply else {
                return answer(exchange, problem(reply).response)
            }
            answer(
                exchange,
                json(AttemptBody.page(views, next: next.map(search.encode), keys: bodies.keys))
            )
        }
    }

    func showSubject(_ encoded: String, _ exchange: Exchange) throws(Problem) {
        try requireAllFlows(exchange)
        answerSubject(try Subject.text(inPath: encoded), isCurrent: false, exchange)
    }

    func unlockSubject(_ encoded: String, _ exchange: Exchange) throws(Problem) {
        try requireAllFlows(exchange)
        let subject = try Subject.text(inPath: encoded)
        let unlock = Unlock(subject: subject, request: makeOrigin().request)
        try commit(.unlock(unlock), exchange) { [unowned self] _, exchange in
            answerSubject(subject, isCurrent: true, exchange)
        }
    }

    func eraseAttempt(_ attempt: AttemptID, _ exchange: Exchange) throws(Problem) {
        try requireAllFlows(exchange)
        erase(Erasure([attempt], request: makeOrigin().request), exchange) {
            [unowned self] count, exchange in
            answerErased(count, attempt: attempt, exchange)
        }
    }

    func eraseSubject(_ encoded: String, _ exchange: Exchange) throws(Problem) {
        try requireAllFlows(exchange)
        let subject = try Subject.text(inPath: encoded)
        run(SubjectErasure.query(subject), exchange) { [unowned self] reply, exchange in
            guard case .attempts(let views, _) = reply else {
                return answer(exchange, problem(reply).response)
            }
            guard let erasure = SubjectErasure(views) else {
                return answer(exchange, Problem(Refusal.attemptOpen).response)
            }
            continueErasure(erasure, of: subject, exchange)
        }
    }

    private func continueErasure(
        _ erasure: SubjectErasure,
        of subject: String,
        _ exchange: Exchange
    ) {
        var rest = erasure
        if let batch = rest.next(as: makeOrigin().request, replica.machine.clusterRules) {
            return erase(batch, exchange) { [unowned self] count, exchange in
                rest.erased(count)
                continueErasure(rest, of: subject, exchange)
            }
        }
        run(.subject(subject, at: replica.machine.time), isCurrent: true, exchange) {
            [unowned self] reply, exchange in
            guard case .subject(let view) = reply else {
                return answer(exchange, problem(reply).response)
            }
            let hasRecord = view.newestAttempt != nil
            guard hasRecord || erasure.count == 0 else {
                return answerErased(erasure.count, exchange)
            }
            // Even an empty erasure has the data files rewritten, which may hold an expired subject.
            erase(
                Erasure([], subject: hasRecord ? subject : nil, request: makeOrigin().request),
                exchange
            ) {
                [unowned self] _, exchange in
                answerErased(erasure.count, exchange)
            }
        }
    }

    private func erase(
        _ erasure: Erasure,
        _ exchange: Exchange,
        then finish: @escaping (UInt32, Exchange) -> Void
    ) {
        do {
            try commit(.erase(erasure), exchange) { [unowned self] applied, exchange in
                switch applied {
                case .erased(let count): finish(count, exchange)
                case .refused(let refusal): answer(exchange, Problem(refusal).response)
                default: fatalError("invariant broken: an erasure was applied as \(applied)")
                }
            }
        } catch {
            answer(exchange, error.response)
        }
    }

    private func answerErased(_ count: UInt32, attempt: AttemptID? = nil, _ exchange: Exchange) {
        audit.erased(count, attempt: attempt, by: exchange.client?.name)
        // A commit index reaches the disk only with a later entry. Without one, a restart would show the data again.
        erase(Erasure([], request: makeOrigin().request), exchange) { [unowned self] _, exchange in
            awaitMembers(erased: count, exchange)
        }
    }

    private func awaitMembers(erased count: UInt32, _ exchange: Exchange) {
        let end = min(
            now.advanced(by: Self.erasureWait),
            exchange.deadline(within: configuration.timers.requestHold) ?? .distantFuture
        )
        exchange.step = .confirmingErasure(count: count, replica.appliedIndex, until: end)
        confirmErasure(exchange)
    }

    /// Answers an erasure once all members have applied it, or names the others when its time is over.
    func confirmErasure(_ exchange: Exchange) {
        guard case .confirmingErasure(let count, let index, let end) = exchange.step else { return }
        let behind = replica.members(behind: index).map { String($0.number) }
        guard behind.isEmpty || end <= now || shutdown.deadline != nil else { return }
        let list = behind.isEmpty ? "" : #","behind":[\#(behind.joined(separator: ","))]"#
        answer(exchange, json(Array(#"{"erased":\#(count)\#(list)}"#.utf8)))
    }

    private func answerSubject(_ subject: String, isCurrent: Bool, _ exchange: Exchange) {
        let query = Query.subject(subject, at: LogTime(milliseconds: clusterTime.milliseconds))
        run(query, isCurrent: isCurrent, exchange) { [unowned self] reply, exchange in
            guard case .subject(let view) = reply else {
                return answer(exchange, problem(reply).response)
            }
            if exchange.route?.kind == .unlockSubject {
                audit.subjectUnlocked(newestAttempt: view.newestAttempt, by: exchange.client?.name)
            }
            answer(exchange, json(Subject.body(subject, view)))
        }
    }
}
