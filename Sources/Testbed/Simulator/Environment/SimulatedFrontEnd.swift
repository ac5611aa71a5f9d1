internal import Raft
internal import Replica
internal import Requests
internal import Verification

/// Stands in for a node's HTTP server: it holds the requests that wait.
struct SimulatedFrontEnd {
    /// How long a platform waits for a response, as Twilio does.
    static let platformHold = Duration.seconds(10)

    /// By context; sorted wherever it is iterated.
    var waiting: [UInt64: (handler: RequestHandler, wait: RequestWait)] = [:]
    /// What operators asked for; nobody else waits for it.
    var operations: Set<UInt64> = []
}

/// Runs posts through the server's `RequestHandler`, and tells the checkers what it does.
extension World {
    /// A post reaches a node's server.
    func serve(_ number: UInt64) {
        guard var request = requests[number] else { return }
        let host = hosts[request.node]
        guard let process = host.process, host.standing == .member else {
            return answer(number, .noConnection)
        }
        guard !host.isPaused else { return host.inbox.append(.request(number)) }
        request.arrivedAt = now
        request.floor = oracle.acknowledgedIndex
        requests[number] = request
        statistics.requests += 1
        let attempt = plan.attempts[request.attempt]
        let handler = RequestHandler(
            attempt.posts[request.post].post.kind,
            of: attempt.id,
            context: number,
            arrivedAt: instant(of: process)
        )
        serve(number, request, handler, process)
    }

    private func serve(
        _ number: UInt64,
        _ request: Request,
        _ handler: consuming RequestHandler,
        _ process: Process
    ) {
        let host = hosts[request.node]
        guard request.secret == host.secret || request.secret == host.secret + 1 else {
            statistics.forbidden += 1
            return answer(number, .forbidden)
        }
        var step = handler.admit(&process.replica, at: instant(of: process))
        if case .admitted = step {
            let operation = parse(request, host, process)
            let shouldMove = shouldMove(number, request, process)
            step = handler.start(
                operation,
                shouldMove: shouldMove,
                &process.replica,
                at: instant(of: process)
            )
            switch (operation, step) {
            case (.open(let open), .waiting(.commit(let id))):
                oracle.asked(for: request.attempt)
                checker.submitted(.open(open.command), as: id)
            case (.attempt(isLocal: true), _): break
            case (_, .reply(.opened)), (_, .reply(.decided)), (_, .reply(.queued)),
                (_, .reply(.polled)),
                (_, .reply(.attempt)):
                statistics.answeredLocally += 1
            default: break
            }
        }
        perform(step, number, handler, process)
        checker.observe(request.node, &process.replica, at: now)
        wake(request.node, after: plan.turnDelay)
    }

    /// Half of the live calls at a node without a quorum have another node to go to.
    private func shouldMove(_ number: UInt64, _ request: Request, _ process: Process) -> Bool {
        number % 2 == 0 && process.replica.isWithoutQuorum(at: instant(of: process))
            && clientKind(of: request) == .liveCall
    }

    func clientKind(of request: Request) -> IncomingCallback.Sender {
        switch plan.attempts[request.attempt].posts[request.post].post {
        case .callback(let callback, _) where callback.isFromPlatform:
            [.initiated, .ringing, .ended].contains(callback.event) ? .notification : .liveCall
        case .poll: .liveCall
        default: .service
        }
    }

    func origin(at host: Host) -> Origin {
        Origin(
            node: host.id.number,
            region: host.region,
            receivedAt: host.wall(at: now),
            request: RequestID(node: host.id.number, incarnation: 0, sequence: 0)
        )
    }

    /// The post as the server's parsers leave it at this node's feature level.
    private func parse(_ request: Request, _ host: Host, _ process: Process)
        -> RequestHandler.Operation
    {
        let plan = plan.attempts[request.attempt]
        let level = process.replica.machine.level
        let origin = origin(at: host)
        let sender = clientKind(of: request)
        let maxHold = sender == .service ? nil : SimulatedFrontEnd.platformHold
        switch plan.posts[request.post].post {
        case .open(let changes):
            let versions = Flows.versions(of: plan.kind, at: level, needsPerson: plan.needsPerson)
            let flow = versions[now >= host.newFlowsFrom ? 1 : 0]
            var open = OpenAttempt(
                attempt: plan.id,
                flow: flow.digest,
                subject: changes ? plan.subject + "-other" : plan.subject,
                expiresInSeconds: plan.expiresInSeconds,
                challenge: plan.challenge,
                maxTries: plan.maxTries,
                targets: plan.targets,
                origin: origin
            )
            (open.origin.client, open.call, open.variables) = ("backend", plan.call, plan.variables)
            // Releases may differ in these words, and the first open's must stand.
            for index in open.variables.indices {
                open.variables[index].spoken = "words of \(host.region)"
            }
            open.salt = Salt(high: plan.seed, low: now)
            open.guessLimit = self.plan.outcomes.guessLimits[host.number]
            open.flowLimits = self.plan.outcomes.flowLimits[Int(plan.kind.rawValue) - 1]
            // As at a node whose configuration lacks the flow's limits.
            if plan.seed.isMultiple(of: 11) { open.flowLimits = FlowLimits() }
            open.codeShape = plan.challenge == nil ? nil : Flows.codeShape
            open.proofKey = plan.hasProof ? "key" : nil
            if flow.fraudKey != nil { open.fraudKey = plan.fraudKey }
            let isLimited = plan.seed.isMultiple(of: 2)
            // The limit is lifted in the end: another attempt may hold the call for longer than the run.
            open.isClientLimited = isLimited && now < self.plan.chaosEnds
            if plan.generates { open.stated.insert(.generate) }
            // Another salt gives another code, and another configuration other keys.
            let isChosen = plan.generates || plan.kind == .speak || plan.kind == .approve
            if isChosen, !plan.posts[request.post].isStubborn { open.challenge?.reverse() }
            if isLimited || changes && request.post.isMultiple(of: 2) {
                open.origin.client = changes ? "other" : "limited"
            }
            return .open(IncomingOpen(open, of: flow))
        case .callback(var callback, let identity):
            oracle.name(callback, identity, request.attempt, checker: &checker, at: now)
            callback.origin = origin
            // A retry may come from another client.
            callback.origin.client = "key-\(request.tries % 2)"
            if callback.isFromPlatform {
                callback.publicOrigin = "https://\(host.region).example"
            }
            if plan.needsPerson, plan.kind != .code {
                // The right digits stand for the drawn ones as well.
                if callback.digits == plan.challenge {
                    callback.draw = DrawMatch(length: Flows.drawnLength, agentKeys: .max)
                }
                if callback.shape == Flows.codeShape {
                    callback.shape = DigitsShape(rawValue: Flows.drawnLength)
                }
            }
            return .callback(IncomingCallback(callback, from: sender, maxHold: maxHold))
        case .poll(let call):
            let key = CallbackKey(provider: "twilio", call: call, event: .poll, sequence: nil)
            var poll = Callback(key, .poll, of: plan.id, from: "twilio", origin)
            poll.call = call
            return .callback(IncomingCallback(poll, from: sender, maxHold: maxHold))
        case .read: return .attempt(isLocal: false)
        case .localRead: return .attempt(isLocal: true)
        }
    }

    /// The replica reports on a request that waits.
    func resume(_ number: UInt64, _ event: RequestHandler.Event, _ process: Process) {
        if process.frontEnd.operations.remove(number) != nil { return }
        if number == Receivers.context {
            dispatch(host(of: process), process)
            return wake(host(of: process).number, after: plan.turnDelay)
        }
        if number >= QueryClients.firstContext { return resumeQuery(number, event, process) }
        // A command of the dial dispatcher needs no handling.
        if number == Telephony.context { return }
        if number >= PINCallers.context { return resumeBlindPost(number, event, process) }
        if number >= ErasureOperator.context { return resumeErasure(number, event, process) }
        guard case (var handler, let wait)? = process.frontEnd.waiting.removeValue(forKey: number),
            let request = requests[number]
        else {
            return checker.fail(
                "one answer a request",
                "request \(number) is answered again",
                at: now
            )
        }
        check(event, after: wait, request, process)
        let shouldMove = shouldMove(number, request, process)
        guard
            let step = handler.resume(
                event,
                shouldMove: shouldMove,
                &process.replica,
                at: instant(of: process)
            )
        else {
            return checker.fail(
                "one answer a request",
                "request \(number) does not wait for \(event)",
                at: now
            )
        }
        switch (wait, step) {
        case (_, .restart): return serve(number, request, handler, process)
        // The node's own disk has failed the request, however calm the cluster is.
        case (.intake, .reply(.unavailable(.intakeFull, _))),
            (.intake, .reply(.unavailable(.diskStalled, _))):
            return answer(number, .noConnection)
        case (_, .reply): break
        default: wake(request.node, after: plan.turnDelay / 4)
        }
        perform(step, number, handler, process)
    }

    private func check(
        _ event: RequestHandler.Event,
        after wait: RequestWait,
        _ request: Request,
        _ process: Process
    ) {
        switch (event, wait) {
        case (.completed(.applied(let applied)), _) where !hosts[request.node].isCorrupt:
            oracle.compare(applied, request, checker: &checker, at: now)
        case (.read(isReady: false), _) where request.callback == nil:
            checkAvailability(request, isRead: true)
        case (.read(isReady: false), _), (.completed(.timedOut), .commit):
            // The intake may take the callback, but a caller needed a decision.
            if clientKind(of: request) != .notification {
                checkAvailability(request)
            }
        case (.read(isReady: true), _):
            statistics.reads += 1
            guard process.replica.appliedIndex.number < UInt64(request.floor) else { return }
            checker.fail(
                "linearizability",
                """
                n\(request.node + 1) reads at \(process.replica.appliedIndex), entry \
                \(request.floor) was acknowledged before the read began
                """,
                at: now
            )
        default: break
        }
    }

    private func perform(
        _ step: RequestStep,
        _ number: UInt64,
        _ handler: RequestHandler,
        _ process: Process
    ) {
        guard var request = requests[number] else { return }
        if handler.callback?.event != .poll { request.callback = handler.callback }
        if case .waiting(.commit(let id)) = step { request.id = id }
        requests[number] = request
        switch step {
        case .reply(let reply): answer(number, render(reply, request, process))
        case .waiting(let wait):
            process.frontEnd.waiting[number] = (handler, wait)
            switch (wait, request.callback) {
            case (.load, _): statistics.loads += 1
            case (.commit(let id), let callback?): checker.submitted(.callback(callback), as: id)
            case (.intake(let id), let callback?):
                statistics.takenIn += 1
                checker.takenIn(callback, as: id)
                oracle.holds(callback, request)
                if clientKind(of: request) == .liveCall,
                    process.replica.lateDecision(on: callback) == nil
                {
                    checkAvailability(request)
                }
            default: break
            }
        case .admitted, .restart, .check:
            fatalError("invariant broken: request \(number) has not started")
        }
    }

    private func render(_ reply: RequestReply, _ request: Request, _ process: Process) -> Reply {
        switch reply {
        case .opened(let view, _): return .opened(view)
        case .decided(let decision): return .decided(decision)
        case .queued(let decision): return decision.map { .late($0) } ?? .takenIn
        case .polled(let answer): return .polled(answer)
        case .attempt(let view):
            let plan = plan.attempts[request.attempt]
            guard case .localRead = plan.posts[request.post].post else {
                return view.map { .attempt($0) } ?? .notFound
            }
            statistics.localReads += 1
            checker.compare(plan.id, request.node, &process.replica, at: now)
            return .local(view, appliedIndex: Int(process.replica.appliedIndex.number))
        case .refused(.unknownAttempt), .notFound(.unknownAttempt): return .notFound
        case .refused(let refusal), .notFound(let refusal): return .refused(refusal)
        case .unavailable(let reason, _):
            if reason == .diskFull { statistics.refusedForRoom += 1 }
            return .unavailable
        case .timeline, .dialled, .tooLarge, .forbiddenFlow, .otherAccount, .notOpener:
            fatalError("invariant broken: no post leads to \(reply)")
        }
    }

    /// The process died: its clients' connections end.
    func connectionsLost(_ process: Process) {
        for number in process.frontEnd.waiting.keys.sorted() { answer(number, .noConnection) }
    }
}
