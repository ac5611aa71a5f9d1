import Configuration
import HTTP
import Replica
import Requests
import Verification

/// Finds attempts, and shows, unlocks and erases subjects.
extension NodeLoop {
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
        answer(exchange, json(Array(#"{"erased":\#(count)}"#.utf8)))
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
