internal import Raft
internal import Replica
internal import Requests
internal import Verification

/// The callers who enter PINs, and the user's service that checks them.
struct PINCallers {
    /// The contexts of posts follow it.
    static let context: UInt64 = 1 << 59

    var random: SeededRandom
    var oracle = PINOracle()
    var lastContext = context

    init(seed: UInt64) { random = SeededRandom(seed: seed, stream: "PINs") }
}

/// What is sent about an attempt with a checker.
struct PINPost {
    let attempt: PINPlan.Attempt
    /// `nil` for the open.
    var callback: Callback?
    var keys: [UInt8]?
}

/// Enters PINs, against a checker that is slow, fails and answers late.
extension World {
    func schedulePINAttempts() {
        for attempt in plan.pins.attempts + (plan.upkeep?.attempts ?? []) {
            schedule(PINPost(attempt: attempt), at: attempt.opensAt)
            // By then it may be erased.
            if attempt.caller != nil {
                schedule(PINPost(attempt: attempt), at: attempt.opensAt + 25 * WorldPlan.second)
            }
            for call in 0..<pins.random.pick([1, 1, 2, 3]) {
                scheduleEntries(of: attempt, call: "CP\(call)-\(attempt.caller ?? attempt.id.text)")
            }
            guard pins.random.chance(percent: 20) else { continue }
            let at = attempt.opensAt + pins.random.below(8 * WorldPlan.second)
            schedule(PINPost(attempt: attempt, callback: own(.cancel, "end", attempt)), at: at)
        }
    }

    private func own(_ event: EventKind, _ key: String, _ attempt: PINPlan.Attempt) -> Callback? {
        CallbackKey(provider: Callback.ownProvider, chosen: key).map {
            Callback($0, event, of: attempt.id, from: Callback.ownProvider, origin(at: hosts[0]))
        }
    }

    private func scheduleEntries(of attempt: PINPlan.Attempt, call: String) {
        let isFromPlatform = pins.random.chance(percent: 70)
        var at = attempt.opensAt
        // Step 0 stands for digits that name no step.
        for step in pins.random.pick([0, 1, 1])...pins.random.between(UInt64(1), 4) {
            at += pins.random.below(4 * WorldPlan.second)
            guard var callback = own(.digits, "\(call)-\(step)", attempt) else { continue }
            (callback.call, callback.sequence) = (call, step == 0 ? nil : step)
            if isFromPlatform {
                callback.provider = "twilio"
                callback.key = CallbackKey(
                    provider: callback.provider,
                    call: call,
                    event: .digits,
                    label: step == 0 ? PINOracle.digestLabel : "\(step)"
                )
            }
            schedule(PINPost(attempt: attempt, callback: callback, keys: drawKeys()), at: at)
        }
    }

    private func drawKeys() -> [UInt8] {
        pins.random.chance(percent: 20)
            ? PINPlan.right : pins.random.chance(percent: 80) ? PINPlan.wrong : PINPlan.incomplete
    }

    private func schedule(_ post: PINPost, at first: UInt64) {
        var (post, at) = (post, first)
        for _ in 0..<pins.random.pick([1, 1, 2, 3]) where at < plan.restEnds {
            queue.schedule(.pinPost(node: pins.random.below(hosts.count), post), at: at)
            let longest: UInt64 = pins.random.pick([5, 2000, 2000, 20_000])
            at += pins.random.below(longest * WorldPlan.millisecond)
            if post.keys != nil, pins.random.chance(percent: 30) { post.keys = drawKeys() }
        }
    }

    // MARK: The node

    func serve(_ post: PINPost, at node: Int) {
        let host = hosts[serving(node)]
        guard let process = host.process, !host.isPaused, !host.isCorrupt else { return }
        pins.lastContext += 1
        let handler = RequestHandler(
            post.callback == nil ? .open : .change,
            of: post.attempt.id,
            context: pins.lastContext,
            arrivedAt: instant(of: process)
        )
        start(BlindRequest(post: .pin(post), handler: handler), pins.lastContext, process)
    }

    func parse(_ post: PINPost, at level: FeatureLevel, _ host: Host) -> RequestHandler.Operation {
        guard var callback = post.callback else {
            let (attempt, flow) = (post.attempt, PINPlan.flow(at: level))
            var open = OpenAttempt(
                attempt: attempt.id,
                flow: flow.digest,
                subject: attempt.subject,
                expiresInSeconds: attempt.expiresInSeconds,
                challenge: nil,
                maxTries: attempt.maxTries,
                targets: [Target(state: .verified, url: "https://bank.example/ok")],
                origin: origin(at: host)
            )
            open.guessLimit = attempt.isLimitOfFlow ? .unlimited : attempt.limit
            open.flowLimits.guessLimit = attempt.isLimitOfFlow ? attempt.limit : nil
            return .open(IncomingOpen(open, of: flow))
        }
        callback.origin = origin(at: host)
        // As in the server, the callback has a digest until the handler removes it.
        callback.digits = post.keys.map { [UInt8](repeating: $0[0], count: 32) }
        callback.shape = post.keys.flatMap { DigitsShape(of: $0) }
        let incoming = IncomingCallback(
            callback,
            from: callback.isFromPlatform ? .liveCall : .service,
            maxHold: SimulatedFrontEnd.platformHold,
            digits: post.keys,
            hint: callback.isFromPlatform && callback.sequence != nil ? .marked : .hasChecker
        )
        return .callback(incoming)
    }

    /// Plays the checker and the timer that a step waits for.
    ///
    /// - Returns: what is wrong with the step.
    func follow(
        _ step: RequestStep,
        of post: PINPost,
        _ callback: Callback?,
        _ context: UInt64,
        _ host: Host
    ) -> String? {
        let attempt = post.attempt
        var siblings: [PINPlan.Attempt] {
            plan.pins.attempts.filter { $0.subject == attempt.subject }
        }
        switch (step, callback) {
        case (.waiting(.commit), let callback?):
            return pins.oracle.check(stored: callback, isQueued: false, checker.model)
        case (.waiting(.intake), let callback?):
            return pins.oracle.check(stored: callback, isQueued: true, checker.model)
        case (.waiting(.otherCheck), _):
            let at = now + 100 * WorldPlan.millisecond
            queue.schedule(.pinEvent(node: host.number, context: context, .timePassed), at: at)
            return nil
        // A diverged replica may have lost a reservation, and nobody could tell before it is quarantined.
        case (.check(let order), _) where !host.isCorrupt:
            guard let process = host.process else { return nil }
            let (result, at) = askChecker(order, from: process, failureRate: attempt.failureRate)
            queue.schedule(.pinEvent(node: host.number, context: context, .checked(result)), at: at)
            return pins.oracle.check(request: order.callback, result: result, checker.model)
                ?? pins.oracle.checkGuesses(after: result, siblings: siblings, checker.model)
        case (.reply(.decided(let decision)), let callback?),
            (.reply(.queued(let decision?)), let callback?):
            // An erasure resets the count of wrong PINs.
            guard !host.isCorrupt, attempt.caller == nil else { return nil }
            return pins.oracle.check(
                decision.answer,
                to: callback,
                siblings: siblings,
                checker.model
            )
        default: return nil
        }
    }

    // MARK: The checker

    /// - Returns: what the node's HTTP client reports, and when; it gives up at the order's deadline.
    private func askChecker(_ order: CheckOrder, from process: Process, failureRate: UInt64) -> (
        DigitsEntry, UInt64
    ) {
        statistics.checkRequests += 1
        let longest: UInt64 = pins.random.pick([20, 20, 500, 3000, 15_000])
        var at = now + pins.random.below(longest * WorldPlan.millisecond)
        var result: DigitsEntry = order.keys.bytes == PINPlan.right ? .right : .wrong
        if pins.random.chance(percent: failureRate) { result = .failed }
        let deadline = now + order.deadline.nanoseconds(since: instant(of: process))
        if at > deadline { (result, at) = (.failed, deadline) }
        trace.note(
            now,
            "checker: \(order.callback.attempt) \(order.callback.key) is \(result) "
                + "in \((at - now) / WorldPlan.millisecond) ms"
        )
        return (result, at)
    }

    /// Also covers the outcomes that no caller has been told.
    func checkPINOutcomes() {
        for attempt in plan.pins.attempts.compactMap({ checker.model.attempts[$0.id] }) {
            guard let wrong = pins.oracle.checkOutcome(of: attempt) else { continue }
            checker.fail("PINs", "\(attempt.open.attempt): \(wrong)", at: now)
        }
    }
}
