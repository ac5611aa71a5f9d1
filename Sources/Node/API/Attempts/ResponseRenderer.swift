import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Verification

/// Decides the bytes of a response about an attempt: its format, its proof, and whether it discloses the code.
final class ResponseRenderer {
    /// Marks a 2xx response that is no decision: `hold` for a call that asks again, `intake` for a queued callback.
    private static let pendingHeader = "Verdict-Pending"
    private static let warningHeader = "Verdict-Warning"

    /// In the order of the dispositions' numbers, which start at 1.
    private static let headers = Disposition.allCases.map {
        Headers([(AnswerBody.dispositionHeader, $0.name)])
    }

    private let keys: AttemptKeys
    private let signer: ProofSigner
    private let defaultFlow: FlowDefinition
    private let flows: ConfiguredFlows
    private let metrics: RequestMetrics

    init(_ configuration: NodeConfiguration, _ secrets: Secrets, _ metrics: RequestMetrics) {
        guard let flow = configuration.flows.first(where: { $0.name == FlowSettings.unnamed })
        else {
            fatalError("invariant broken: there is no default flow")
        }
        (keys, defaultFlow, self.metrics) = (
            AttemptKeys(secrets.digestKey), flow.definition.withDigest, metrics
        )
        signer = ProofSigner(issuer: configuration.cluster, seeds: secrets.signingKeys)
        flows = ConfiguredFlows(configuration)
    }

    /// Only a PBX tests the amounts that it speaks.
    private func declaredMoney(in flow: FlowDefinition, for platform: PlatformCallback?) -> Set<
        String
    >? {
        platform?.provider is AsteriskProvider
            ? flows[flow.name]?.declaredMoney(in: flow.digest) : nil
    }

    var proofKeys: Response { .json(signer.keySet) }

    func response(to reply: RequestReply, _ exchange: Exchange, _ replica: borrowing ReplicaNode)
        throws(Problem) -> Response
    {
        let calendar = replica.machine.calendar
        switch reply {
        case .decided(let decision), .queued(let decision?):
            return try response(decision, exchange, replica)
        case .queued(nil):
            guard var response = exchange.platform?.acknowledgement else {
                throw Problem(.undecided, replica)
            }
            response.headers.append(Self.pendingHeader, "intake")
            return response
        case .polled(let step): return try poll(step, hasWaited: false, exchange, replica)
        case .opened(let view, let isNew):
            if isNew { metrics.opened += 1 }
            var response = Response.json(
                AttemptBody.opened(
                    calendar.dated(view),
                    query: exchange.request?.query,
                    keys: keys
                ),
                status: isNew ? 201 : 200
            )
            let mayDecide = exchange.client?.scopes.contains(.decide) == true
            for warning in OpenWarnings.forHeaders(view, mayDecide: mayDecide) {
                response.headers.append(Self.warningHeader, warning)
            }
            return response
        case .dialled(let attempt, let dial, let isNew):
            return .json(DialBody.asked(dial, of: attempt), status: isNew ? 201 : 200)
        case .attempt(let view?): return .json(AttemptBody.bytes(calendar.dated(view), keys: keys))
        case .timeline(let attempt, let entries?):
            return .json(
                TimelineBody.bytes(
                    attempt,
                    entries.map { calendar.dated($0) },
                    kind: replica.machine.flow(of: attempt)?.kind
                )
            )
        case .attempt(nil), .timeline(_, nil): throw .unknownAttempt
        case .refused(let refusal):
            throw Problem(calendar.dated(refusal), at: calendar.date(of: replica.machine.time))
        case .notFound(let refusal):
            metrics.refused(refusal)
            if refusal == .unknownAttempt, exchange.route.kind == .callback {
                throw .callbackBeforeOpen(
                    isCancel: exchange.attemptRequest?.handler.callback?.event == .cancel
                )
            }
            throw Problem(refusal)
        case .forbiddenFlow: throw .forbiddenFlow.audited(as: .otherFlow)
        case .otherAccount:
            throw Problem(.forbidden, "another platform or account has placed this call").audited(
                as: .otherAccount
            )
        case .notOpener:
            var problem = Problem.forbidden(needs: Scope.decide.rawValue)
            problem.detail += ", and the attempt does not name this client as its opener"
            throw problem.audited(as: .missingScope)
        case .tooLarge(let limit): throw .tooLarge("the command has more than \(limit) bytes")
        case .unavailable(let reason, _):
            if reason == .memoryFull {
                metrics.refused(.tooManyAttempts(limit: replica.machine.limits.attempts))
            }
            throw Problem(reason, replica)
        }
    }

    /// The call's current step; after a wait at this node it needs no pause.
    func poll(
        _ step: Answer,
        hasWaited: Bool,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> Response {
        metrics.polls += 1
        if let platform = exchange.platform {
            return try document(step, hasWaited: hasWaited, platform, replica)
        }
        var step = step
        let shown = try disclose(&step, exchange, replica)
        return .json(
            AnswerBody.bytes(step, proof: shown.proof, code: shown.code, drawn: shown.drawn)
        )
    }

    /// Tells a call to wait and ask again; `nil` if the request takes no document.
    func hold(
        _ incoming: IncomingCallback?,
        movingTo destination: PublicOrigin?,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at wall: WallTime
    ) -> Response? {
        let flow = knownFlow(exchange, &replica)
        let callback = incoming?.forHold(in: replica.machine, flow: flow)
        guard
            var document = dialogue(exchange, &replica)?.hold(
                as: callback,
                at: wall,
                movingTo: destination
            )
        else { return nil }
        metrics.holds += 1
        if destination != nil { metrics.movedCalls += 1 }
        document.headers.append(Self.pendingHeader, "hold")
        return document
    }

    func apology(_ exchange: Exchange, _ replica: inout ReplicaNode) -> Response? {
        dialogue(exchange, &replica)?.apology()
    }

    private func response(
        _ decision: Decision,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> Response {
        guard
            let event = exchange.platform?.received.event
                ?? exchange.attemptRequest?.handler.incoming?.command.event
        else {
            fatalError("invariant broken: a decision without a callback")
        }
        let disposition = decision.disposition.disclosed(to: event)
        metrics.decided(disposition)
        guard let platform = exchange.platform else {
            var disclosed = decision
            disclosed.disposition = disposition
            let shown = try disclose(&disclosed.answer, exchange, replica)
            return AnswerBody.response(
                disclosed,
                proof: shown.proof,
                code: shown.code,
                drawn: shown.drawn
            )
        }
        var response: Response
        do { response = try document(decision.answer, hasWaited: false, platform, replica) } catch {
            response = error.response
        }
        response.headers.append(contentsOf: Self.headers[Int(disposition.rawValue) - 1])
        return response
    }

    /// What a client of the JSON API may see besides the answer.
    private func disclose(
        _ answer: inout Answer,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> (proof: String?, code: String?, drawn: String?) {
        let proof = try signer.sign(&answer, replica.machine.calendar)
        let flow = replica.machine.flow(answer.flow)
        let call = exchange.attemptRequest?.handler.incoming?.command.call
        let code = answer.prepare(for: exchange.client, call: call, of: flow, keys: keys)
        return (proof, code, keys.drawnDigits(in: answer, of: flow))
    }

    private func document(
        _ answer: Answer,
        hasWaited: Bool,
        _ platform: PlatformCallback,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> Response {
        guard let flow = replica.machine.flow(answer.flow) else {
            fatalError("invariant broken: an attempt's flow \(answer.flow) is not known")
        }
        let dialogue = platform.dialogue(
            in: flow,
            variables: answer.variables,
            declaredMoney: declaredMoney(in: flow, for: platform)
        )
        // An acknowledgement has no redirect.
        guard case .some = answer.proof, platform.received.wantsDocument else {
            return dialogue.response(to: answer, wasHeld: hasWaited)
        }
        var signed = answer
        _ = try signer.sign(&signed, replica.machine.calendar)
        return dialogue.response(to: signed, wasHeld: hasWaited)
    }

    /// Speaks with the prompts of the call's attempt, if this node can tell, else with the default flow's.
    private func dialogue(_ exchange: Exchange, _ replica: inout ReplicaNode) -> Dialogue? {
        guard let attempt = exchange.attempt, let flow = knownFlow(exchange, &replica) else {
            return exchange.platform?.dialogue(in: defaultFlow, variables: [])
        }
        return exchange.platform?.dialogue(
            in: flow,
            variables: replica.machine.variables(of: attempt),
            declaredMoney: declaredMoney(in: flow, for: exchange.platform)
        )
    }

    func knownFlow(_ exchange: Exchange, _ replica: inout ReplicaNode) -> FlowDefinition? {
        exchange.attempt.flatMap { RequestHandler.knownFlow(of: $0, in: &replica) }
    }
}
