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

/// The posts about dialled attempts.
extension World {
    func scheduleDialledAttempts() {
        for attempt in plan.dials.attempts {
            let (id, start) = (attempt.id, attempt.opensAt)
            schedule(.open(attempt), of: id, at: start)
            guard plan.regions == nil else { continue }
            var at = start
            for key in 0..<telephony.random.below(4) {
                // Some come after a silent call is presumed to have ended.
                let longest: UInt64 = telephony.random.pick([15, 15, 15, 120])
                at += telephony.random.below(longest * WorldPlan.second)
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
        let handler = RequestHandler(
            .change,
            of: attempt,
            context: telephony.lastContext,
            arrivedAt: instant(of: process)
        )
        let request = BlindRequest(post: .dial(post, of: attempt), handler: handler)
        start(request, telephony.lastContext, process)
    }

    func parse(_ post: DialPost, feedOrigin: UInt64, at level: FeatureLevel, _ host: Host)
        -> RequestHandler.Operation
    {
        var terms = plan.dials.terms
        (terms.feedOrigin, terms.queue) = (feedOrigin, plan.dials.queue)
        switch post {
        case .open(let attempt):
            let flow = Flows.versions(of: attempt.kind, at: level)[0]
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

    /// - Returns: what is wrong with a reply.
    func check(_ step: RequestStep, to post: DialPost, _ callback: Callback?) -> String? {
        switch (step, callback, post) {
        case (.reply(.decided(let decision)), let callback?, _),
            (.reply(.queued(let decision?)), let callback?, _):
            return telephony.oracle.check(decision.answer, to: callback, checker.model)
        case (.reply(.dialled(let id, let dial, _)), _, .again(let key)):
            let logged = checker.model.attempts[id]?.dials.firstIndex { $0.key == key }
            return logged == Int(dial) - 1 ? nil : "\(key) is said to be dial \(dial)"
        default: return nil
        }
    }
}
