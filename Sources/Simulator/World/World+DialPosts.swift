internal import Raft
internal import Replica
internal import Requests
internal import Verification

/// What a client or a carrier sends about a dialled attempt.
enum DialPost {
    case open(DialPlan.Attempt)
    case again(key: String)
    case callback(Callback)
}

/// A post that a node has received.
struct DialRequest {
    let attempt: AttemptID
    let post: DialPost
    var handler: RequestHandler
    /// The name of its command in the log.
    var id: RequestID?
}

/// Runs the posts of dialled attempts through the server's `RequestHandler`.
///
/// Senders ignore the replies, and repeat their posts blindly at other nodes.
extension World {
    func scheduleDialledAttempts() {
        for attempt in plan.dials.attempts {
            let (id, start) = (attempt.id, attempt.opensAt)
            schedule(.open(attempt), of: id, at: start)
            var at = start
            for key in 0..<telephony.random.below(4) {
                at += telephony.random.below(15 * WorldPlan.second)
                schedule(.again(key: "again-\(key)"), of: id, at: at)
            }
            // A call that Verdict has not placed.
            if telephony.random.chance(percent: 15) {
                ring("CD-\(id)", of: id, dial: nil, after: start)
            }
            guard telephony.random.chance(percent: 20),
                let key = CallbackKey(provider: Callback.ownProvider, chosen: "app")
            else { continue }
            var outcome = Callback(
                key,
                .outcome,
                of: id,
                from: Callback.ownProvider,
                origin(at: hosts[0])
            )
            outcome.outcome = .verified
            at = start + telephony.random.below(20 * WorldPlan.second)
            schedule(.callback(outcome), of: id, at: at)
        }
    }

    func schedule(_ post: DialPost, of attempt: AttemptID, at first: UInt64) {
        var at = first
        for _ in 0..<telephony.random.pick([1, 1, 2, 3]) where at < plan.restEnds {
            queue.schedule(
                .dialPost(node: telephony.random.below(hosts.count), attempt, post),
                at: at
            )
            let longest: UInt64 = telephony.random.pick([5, 5000])
            at += telephony.random.below(longest * WorldPlan.millisecond)
        }
    }

    func serve(_ post: DialPost, of attempt: AttemptID, at node: Int) {
        let host = hosts[serving(node)]
        guard let process = host.process, !host.isPaused, !host.isCorrupt else { return }
        telephony.lastContext += 1
        let handler = RequestHandler(attempt, context: telephony.lastContext, arrivedAt: instant)
        start(
            DialRequest(attempt: attempt, post: post, handler: handler),
            telephony.lastContext,
            process
        )
    }

    private func start(_ request: DialRequest, _ context: UInt64, _ process: Process) {
        var request = request
        let host = host(of: process)
        guard process.replica.machine.level >= .three,
            let feedOrigin = process.replica.machine.feed.origin
        else { return }
        var step = request.handler.admit(&process.replica, at: instant)
        if case .admitted = step {
            let operation = parse(request.post, feedOrigin: feedOrigin, host)
            step = request.handler.start(operation, &process.replica, at: instant)
            switch (operation, step) {
            case (.open(let open), .waiting(.commit(let id))):
                checker.submitted(.open(open.command), as: id)
            case (.dial(let key, let terms, let origin), .waiting(.commit(let id))):
                let flow = checker.model.attempts[request.attempt]?.flow.name ?? ""
                let action = DialCommand.Action.again(key: key, flow: flow, terms)
                checker.submitted(
                    .dial(DialCommand(action, of: request.attempt, origin: origin)),
                    as: id
                )
            default: break
            }
        }
        perform(step, request, context, process)
        checker.observe(host.number, &process.replica, at: now)
        wake(host.number, after: plan.turnDelay)
    }

    private func parse(_ post: DialPost, feedOrigin: UInt64, _ host: Host)
        -> RequestHandler.Operation
    {
        var terms = plan.dials.terms
        terms.feedOrigin = feedOrigin
        switch post {
        case .open(let attempt):
            let flow = Flows.versions(of: attempt.kind, at: .three)[0]
            var open = OpenAttempt(
                attempt: attempt.id,
                flow: flow.digest,
                subject: "callee-\(attempt.id)",
                expiresInSeconds: attempt.expiresInSeconds,
                challenge: DialPlan.code,
                maxTries: 2,
                targets: [Target(state: .verified, url: "https://bank.example/ok")],
                origin: origin(at: host)
            )
            open.codeShape = Flows.codeShape
            if attempt.isFromBackup { terms.feedOrigin = DialPlan.formerFeedOrigin }
            let digest = [UInt8](repeating: UInt8(attempt.number), count: 32)
            open.dial = FirstDial(to: Destination(digest: digest, sealed: digest), terms)
            return .open(IncomingOpen(open, of: flow))
        case .again(let key): return .dial(key: key, terms, origin(at: host))
        case .callback(var callback):
            callback.origin = origin(at: host)
            let sender: IncomingCallback.Sender =
                callback.call == nil
                ? .service : callback.event == .ended ? .notification : .liveCall
            return .callback(IncomingCallback(callback, from: sender))
        }
    }

    /// The replica reports on a post that waits, or on a command of the dispatcher, which needs no handling.
    func resumeDialPost(_ context: UInt64, _ event: RequestHandler.Event, _ process: Process) {
        guard context != Telephony.context else { return }
        let host = host(of: process)
        guard var request = process.dialRequests.removeValue(forKey: context),
            let step = request.handler.resume(event, &process.replica, at: instant)
        else {
            return checker.fail(
                "one answer a request",
                "a post does not wait for \(event)",
                at: now
            )
        }
        if case .completed(.applied(let applied)) = event, !host.isCorrupt {
            var sent = Request(attempt: 0, post: 0, tries: 0, node: host.number, secret: 0)
            sent.id = request.id
            oracle.compare(applied, sent, checker: &checker, at: now)
        }
        perform(step, request, context, process)
        if case .waiting = step { wake(host.number, after: plan.turnDelay) }
    }

    private func perform(
        _ step: RequestStep,
        _ request: DialRequest,
        _ context: UInt64,
        _ process: Process
    ) {
        var request = request
        let isCorrupt = host(of: process).isCorrupt
        var wrong: String?
        switch (step, request.handler.callback, request.post) {
        case (.restart, _, _) where !isCorrupt: start(request, context, process)
        case (.waiting(.commit(let id)), let callback, _):
            request.id = id
            if let callback { checker.submitted(.callback(callback), as: id) }
        case (.waiting(.intake(let id)), let callback?, _): checker.takenIn(callback, as: id)
        case (.reply(.decided(let decision)), let callback?, _),
            (.reply(.queued(let decision?)), let callback?, _):
            wrong = telephony.oracle.check(decision.answer, to: callback, checker.model)
        case (.reply(.dialled(let id, let dial, _)), _, .again(let key)):
            let logged = checker.model.attempts[id]?.dials.firstIndex { $0.key == key }
            if logged != Int(dial) - 1 { wrong = "\(key) is said to be dial \(dial)" }
        default: break
        }
        if case .waiting = step { process.dialRequests[context] = request }
        guard let wrong, !isCorrupt else { return }
        checker.fail("dials", "\(request.attempt): \(wrong)", at: now)
    }
}
