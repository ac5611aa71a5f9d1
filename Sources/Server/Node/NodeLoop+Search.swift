import Configuration
import HTTP
import Requests
import Verification

/// Finds attempts, and shows and unlocks subjects.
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
        try commit(.unlock(unlock), exchange) { [unowned self] exchange in
            answerSubject(subject, isCurrent: true, exchange)
        }
    }

    private func answerSubject(_ subject: String, isCurrent: Bool, _ exchange: Exchange) {
        let query = Query.subject(subject, at: LogTime(milliseconds: wall.milliseconds))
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
