import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// Renders the replies of `RequestHandler` as JSON or in a platform's format.
extension NodeLoop {
    /// Marks a 2xx response that is no decision: `hold` for a call that asks again, `intake` for a queued callback.
    static let pendingHeader = "Verdict-Pending"

    func render(_ reply: RequestReply, _ exchange: Exchange) {
        switch reply {
        case .opened(let view, let isNew):
            var response = json(AttemptBody.opened(view, keys: bodies.keys))
            if isNew {
                metrics.opened += 1
                response.status = 201
            }
            answer(exchange, response)
        case .dialled(let attempt, let dial, let isNew):
            var response = json(DialBody.asked(dial, of: attempt))
            if isNew { response.status = 201 }
            answer(exchange, response)
        case .decided(let decision), .queued(let decision?):
            answer(exchange, response(decision, exchange))
        case .queued(nil):
            guard var response = exchange.platform?.acknowledgement else { return holdOn(exchange) }
            response.headers.append(NodeLoop.pendingHeader, "intake")
            answer(exchange, response)
        case .polled(let step): answerPoll(step, exchange)
        case .attempt(let view?): answerOrWait(view, exchange)
        case .timeline(let attempt, let entries?):
            let kind = replica.machine.flow(of: attempt)?.kind
            answer(exchange, json(TimelineBody.bytes(attempt, entries, kind: kind)))
        case .attempt(nil), .timeline(_, nil): answer(exchange, Problem.unknownAttempt.response)
        case .refused(let refusal):
            answer(exchange, Problem(refusal, at: replica.machine.time).response)
        case .notFound(let refusal):
            metrics.refused(refusal)
            answer(exchange, Problem(refusal).response)
        case .forbiddenFlow: answer(exchange, denyFlow(exchange).response)
        case .notOpener: answer(exchange, denyCancel(exchange).response)
        case .tooLarge(let limit):
            answer(exchange, Problem.tooLarge("the command has more than \(limit) bytes").response)
        case .unavailable(let reason, mayHold: true): holdOn(exchange, else: reason)
        case .unavailable(let reason, mayHold: false): answer(exchange, problem(reason).response)
        }
    }

    func problem(_ reason: Unavailability) -> Problem {
        let leader = replica.raft.leader?.number
        switch reason {
        case .undecided:
            if let admissionProblem { return admissionProblem }
            return replica.canCommit
                ? .undecidedInTime(retryAfter: 1, leader: leader)
                : .noQuorum(retryAfter: 2, leader: leader)
        case .notServing:
            if replica.condition == .excluded, let admissionProblem { return admissionProblem }
            return .quarantined(isRebuilding: replica.isRebuilding)
        case .decisionWithdrawn: return .undecidedInTime(retryAfter: 1)
        case .noChecker: return .noChecker
        case .overloaded: return .overloaded(retryAfter: 1)
        case .recordUnread: return .recordUnread(retryAfter: 1)
        case .diskStalled: return .diskStalled(retryAfter: 2)
        case .diskFull:
            return .diskFull(retryAfter: 5, leader: leader, isOwn: replica.diskRoom == .none)
        case .intakeFull:
            // An excluded node queues nothing, however much space it has.
            if replica.condition == .excluded, let admissionProblem { return admissionProblem }
            return .intakeFull(retryAfter: 5, leader: leader)
        }
    }

    private func response(_ decision: Decision, _ exchange: Exchange) -> Response {
        guard let callback = exchange.handler?.callback else {
            fatalError("invariant broken: a decision without a callback")
        }
        var disclosed = decision.disclosed(to: callback.event)
        metrics.decided(disclosed.disposition)
        guard exchange.platform == nil else {
            var response = response(decision.answer, exchange)
            response.headers.append(AnswerBody.dispositionHeader, disclosed.disposition.name)
            return response
        }
        do {
            let proof = try signer.sign(&disclosed.answer)
            let flow = replica.machine.flow(disclosed.answer.flow)
            let code = disclosed.answer.prepare(
                for: exchange.client,
                call: callback.call,
                of: flow,
                keys: bodies.keys
            )
            return AnswerBody.response(
                disclosed,
                proof: proof,
                code: code,
                drawn: bodies.keys.drawnDigits(in: disclosed.answer, of: flow)
            )
        } catch {
            return error.response
        }
    }

    func response(_ answer: Answer, _ exchange: Exchange, wasHeld: Bool = false) -> Response {
        var answer = answer
        var proof: String?
        // An acknowledgement has no redirect.
        if answer.proof != nil, exchange.platform?.acknowledgement == nil {
            do { proof = try signer.sign(&answer) } catch { return error.response }
        }
        guard let flow = replica.machine.flow(answer.flow) else {
            fatalError("invariant broken: an attempt's flow \(answer.flow) is not known")
        }
        guard let platform = exchange.platform else {
            let call = exchange.handler?.incoming?.command.call
            let code = answer.prepare(for: exchange.client, call: call, of: flow, keys: bodies.keys)
            return json(
                AnswerBody.bytes(
                    answer,
                    proof: proof,
                    code: code,
                    drawn: bodies.keys.drawnDigits(in: answer, of: flow)
                )
            )
        }
        return platform.dialogue(in: flow, variables: answer.variables).response(
            to: answer,
            wasHeld: wasHeld
        )
    }
}
