internal import Raft
internal import Replica
internal import Requests
internal import Verification

/// A post at a node whose sender ignores the reply, and repeats the post blindly at other nodes.
struct BlindRequest {
    enum Post {
        case dial(DialPost, of: AttemptID)
        case pin(PINPost)
    }

    let post: Post
    var handler: RequestHandler
    /// The name of its newest command in the log.
    var id: RequestID?
}

/// Runs such posts through the server's `RequestHandler`, and tells the checkers what it does.
extension World {
    func start(_ request: BlindRequest, _ context: UInt64, _ process: Process) {
        var (request, host) = (request, host(of: process))
        let feedOrigin = process.replica.machine.feed.origin
        let level = process.replica.machine.level
        if case .dial = request.post, feedOrigin == nil { return }
        var step = request.handler.admit(&process.replica, at: instant(of: process))
        if case .admitted = step {
            let operation =
                switch request.post {
                case .dial(let post, _): parse(post, feedOrigin: feedOrigin ?? 0, at: level, host)
                case .pin(let post): parse(post, at: level, host)
                }
            step = request.handler.start(operation, &process.replica, at: instant(of: process))
            switch (operation, step, request.post) {
            case (.open(let open), .waiting(.commit(let id)), _):
                checker.submitted(.open(open.command), as: id)
            case (
                .dial(let key, let terms, let origin), .waiting(.commit(let id)),
                .dial(_, let attempt)
            ):
                let flow = checker.model.attempts[attempt]?.flow.name ?? ""
                let again = DialCommand.Action.again(key: key, flow: flow, terms)
                checker.submitted(.dial(DialCommand(again, of: attempt, origin: origin)), as: id)
            default: break
            }
        }
        perform(step, request, context, process)
        checker.observe(host.number, &process.replica, at: now)
        wake(host.number, after: plan.turnDelay)
    }

    /// The replica, the checker or a timer reports on a post that waits.
    func resumeBlindPost(_ context: UInt64, _ event: RequestHandler.Event, _ process: Process) {
        let host = host(of: process)
        guard var request = process.blindRequests.removeValue(forKey: context) else {
            // A checker's result or a timer may outlive the process that waited for it.
            if context < Telephony.context { return }
            return checker.fail("one answer a request", "a post is answered again", at: now)
        }
        if case .completed(.applied(let applied)) = event, !host.isCorrupt {
            var sent = Request(attempt: 0, post: 0, tries: 0, node: host.number, secret: 0)
            sent.id = request.id
            oracle.compare(applied, sent, checker: &checker, at: now)
        }
        switch (request.handler.resume(event, &process.replica, at: instant(of: process)), event) {
        case (let step?, _):
            perform(step, request, context, process)
            if case .waiting = step { wake(host.number, after: plan.turnDelay) }
        case (nil, .timePassed): perform(.waiting(.otherCheck), request, context, process)
        case (nil, _):
            checker.fail("one answer a request", "a post does not wait for \(event)", at: now)
        }
    }

    private func perform(
        _ step: RequestStep,
        _ request: BlindRequest,
        _ context: UInt64,
        _ process: Process
    ) {
        var (request, host) = (request, host(of: process))
        let callback = request.handler.callback
        switch (step, callback) {
        case (.restart, _) where !host.isCorrupt: return start(request, context, process)
        case (.waiting(.commit(let id)), _):
            request.id = id
            if let callback { checker.submitted(.callback(callback), as: id) }
        case (.waiting(.intake(let id)), let callback?): checker.takenIn(callback, as: id)
        default: break
        }
        switch step {
        case .waiting, .check: process.blindRequests[context] = request
        default: break
        }
        let (oracle, attempt, wrong) =
            switch request.post {
            case .dial(let post, let id): ("dials", id, check(step, to: post, callback))
            case .pin(let post):
                ("PINs", post.attempt.id, follow(step, of: post, callback, context, host))
            }
        if let wrong, !host.isCorrupt { checker.fail(oracle, "\(attempt): \(wrong)", at: now) }
    }
}
