import Digest
import HTTP
import Providers
import Raft
import Replica
import Verification

/// The routes: what each request asks of the replica.
extension NodeLoop {
    func serve(_ request: Request, on connection: HTTPConnection) {
        connection.exchange = Exchange(
            route: nil,
            startedAt: now,
            isHead: request.method == .head,
            keepsAlive: request.keepsAlive
        )
        let match = Route.match(request.method, request.path)
        guard case .route(let route) = match else {
            answer(connection, (match.problem ?? .unknownRoute).response)
            return
        }
        connection.exchange?.route = route.kind
        if let scope = route.kind.scope,
            let refusal = authorizer.refusal(request.headers, for: scope)
        {
            metrics.unauthenticated += 1
            answer(connection, refusal.response)
            return
        }
        do throws(Problem) {
            try serve(route, request, connection)
        } catch {
            if error.status == 400 { metrics.malformed += 1 }
            answer(connection, error.response)
        }
    }

    func serve(
        _ route: Route,
        _ request: Request,
        _ connection: HTTPConnection
    ) throws(Problem) {
        if !replica.isServing, route.kind.isAnsweredFromState {
            let problem = Problem.quarantined(isRebuilding: replica.isRebuilding)
            // Otherwise it is for an operator to end: the platform's next URL serves the call sooner.
            let mayHold = replica.quarantine == nil || replica.isRebuilding
            try postpone(route, request, mayHold: mayHold, else: problem, connection)
            return
        }
        if let attempt = route.attemptOfToken {
            guard isAvailable(attempt, .request(route, request), connection) else { return }
        }
        switch route {
        case .openAttempt(let attempt):
            try open(attempt, request, connection)
        case .showAttempt(let attempt):
            let consistency = try ReadConsistency(query: request.query)
            let state = replica.machine.state(of: attempt)
            if consistency == .local || state?.isTerminal == true {
                showAttempt(attempt, connection)
            } else {
                read(.attempt(attempt), connection)
            }
        case .timeline(let attempt):
            if try ReadConsistency(query: request.query) == .local {
                showTimeline(attempt, connection)
            } else {
                read(.timeline(attempt), connection)
            }
        case .callback(let attempt):
            let callback = try bodies.callback(attempt, request, origin: makeOrigin())
            take(callback, .own(callback.event), connection)
        case .platformCallback(let name, let attempt):
            try takePlatform(name, attempt, request, connection)
        case .cluster:
            answer(connection, json(clusterBody().bytes))
        case .handOver:
            try handOver(to: NodeID(try bodies.handOver(request)), connection)
        case .readmit:
            try readmit(NodeID(try bodies.handOver(request)), connection)
        case .rebuild:
            try rebuild(NodeID(try bodies.handOver(request)), connection)
        case .finishUpgrade: try finishUpgrade(connection)
        case .proofKeys: answer(connection, json(signer.keySet))
        case .beginBackup: try beginBackup(request, connection)
        case .showBackup(let name): try showBackup(name, connection)
        case .endBackup(let name): try endBackup(name, connection)
        case .backupFile(let name, let file):
            try readBackup(name, file: file, request, connection)
        case .backupLog(let name): try readBackupLog(name, request, connection)
        case .livez:
            answer(connection, plain(200, "alive\n"))
        case .readyz:
            answer(connection, readiness())
        case .metrics:
            answer(connection, metricsPage())
        }
    }

    /// Where and when a request came; the replica numbers it when it takes it.
    private func makeOrigin() -> Origin {
        Origin(
            node: configuration.node.number,
            region: configuration.region,
            receivedAt: wall,
            request: RequestID(node: configuration.node.number, incarnation: 0, sequence: 0)
        )
    }

    // MARK: Commands

    /// `isLevelCurrent` says that a linearizable read has just been made.
    func open(
        _ attempt: AttemptID,
        _ request: Request,
        _ connection: HTTPConnection,
        isLevelCurrent: Bool = false
    ) throws(Problem) {
        // An attempt keeps the level of its open, and this node may not have applied the activation yet.
        let mayLag = !replica.isFullyUpgraded && !isLevelCurrent
        let opening: BodyReader.Opening
        do {
            opening = try bodies.open(
                attempt,
                request,
                origin: makeOrigin(),
                level: replica.machine.level,
                signingKey: signer.currentKey
            )
        } catch {
            guard mayLag, error.kind == .upgradeNotFinished else { throw error }
            return read(.open(attempt, request), connection)
        }
        // Opened here before with this meaning: the answer never changes.
        if let view = replica.machine.knownAnswer(to: opening.open) {
            answer(connection, json(AttemptBody.opened(view)))
            return
        }
        guard replica.clusterRoom(at: now) == .enough else { throw noRoom() }
        guard !mayLag else { return read(.open(attempt, request), connection) }
        submit(.open(opening.open), definition: opening.flow, .opened, connection)
    }

    private func takePlatform(
        _ name: String,
        _ attempt: AttemptID,
        _ request: Request,
        _ connection: HTTPConnection
    ) throws(Problem) {
        var (provider, received) = try receive(name, request, level: replica.machine.level)
        // Only now: strangers have nothing read from the disk.
        let route = Route.platformCallback(provider: name, attempt)
        guard isAvailable(attempt, .request(route, request), connection) else { return }
        if let level = replica.machine.flow(of: attempt)?.level, level != received.level {
            (provider, received) = try receive(name, request, level: level)
        }
        if received.isIgnored, let acknowledgement = provider.acknowledgement(of: received) {
            return answer(connection, acknowledgement)
        }
        if let field = received.unreadableField {
            metrics.malformed += 1
            log.warning(
                "http",
                "a live call's request could not be read and was not recorded; the call is told its current step",
                [
                    "attempt": .text(attempt.text), "call": .text(received.call),
                    "field": .text(field),
                ]
            )
        }
        if received.isLastResort {
            connection.exchange?.apology = provider.apology(flow: spokenFlow(of: attempt))
        }
        take(
            callback(received, from: provider, of: attempt),
            .platform(provider, received),
            connection
        )
    }

    private func receive(
        _ name: String,
        _ request: Request,
        level: FeatureLevel
    ) throws(Problem) -> (any Provider, NormalizedCallback) {
        guard let provider = secrets.providers[name] else { throw .unknownProvider }
        do {
            let received = try provider.receive(
                request,
                at: configuration.publicOrigins,
                level: level
            )
            if received.wantsDocument { failover.noteCall(at: now) }
            return (provider, received)
        } catch {
            throw Problem(error, metrics: &metrics)
        }
    }

    private func callback(
        _ received: NormalizedCallback,
        from provider: any Provider,
        of attempt: AttemptID
    ) -> Callback {
        received.callback(
            of: attempt,
            provider: provider.name,
            digits: received.digits.map { bodies.digest(attempt, $0.bytes) }
                ?? received.digitsDigest,
            origin: makeOrigin()
        )
    }

    /// This node cannot serve a request for now: a call is told to hold on and ask again, where its platform has
    /// words for that; all else gets the problem.
    func postpone(
        _ route: Route,
        _ request: Request,
        mayHold: Bool = true,
        else problem: Problem,
        _ connection: HTTPConnection
    ) throws(Problem) {
        guard case .platformCallback(let name, let attempt) = route else { throw problem }
        let (provider, received) = try receive(name, request, level: replica.machine.level)
        if received.isLastResort {
            connection.exchange?.apology = provider.apology(flow: spokenFlow(of: attempt))
        }
        guard mayHold else { throw problem }
        holdOn(
            callback(received, from: provider, of: attempt),
            .platform(provider, received),
            connection,
            else: problem
        )
    }

    /// Answers a callback from what is known here, or sends it through the log.
    ///
    /// A callback of an attempt that is not known here makes no entry before a linearizable read
    /// has said that the attempt exists: this node may be behind, but strangers write nothing.
    func take(
        _ callback: Callback,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) {
        guard callback.event != .poll else {
            poll(callback, form, connection)
            return
        }
        var callback = callback
        callback.level = replica.machine.level
        if let decision = replica.answerLocally(callback) {
            answer(connection, response(decision, form))
        } else if takeInIfLate(callback, form, connection)
            || takeInWithoutQuorum(callback, form, connection)
        {
            return
        } else if shouldMove(form) {
            undecided(callback, as: nil, form, connection)
        } else if replica.machine.state(of: callback.attempt) == nil, replica.diskRoom != .none {
            read(.callback(callback, form), connection)
        } else if replica.clusterRoom(at: now) != .none {
            submit(.callback(callback), definition: nil, form, connection)
        } else if form.acknowledgement == nil, replica.majorityRoom(at: now) != .none {
            // This node alone has none, and would learn of no decision: the platform's next URL serves the call sooner.
            answer(connection, noRoom().response)
        } else {
            undecided(callback, as: nil, form, connection, else: noRoom())
        }
    }

    /// A poll is a read: it writes no entry.
    ///
    /// Only a terminal state is told at once: this node may be behind, and after the decision every
    /// poll gets it.
    private func poll(
        _ callback: Callback,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) {
        if replica.machine.state(of: callback.attempt)?.isTerminal == true {
            finish(.poll(callback, form), connection)
        } else if shouldMove(form) {
            holdOn(callback, form, connection)
        } else {
            read(.poll(callback, form), connection)
        }
    }

    func submit(
        _ command: Command,
        definition: FlowDefinition?,
        as known: RequestID? = nil,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) {
        guard !replica.isCutOffByDisk else {
            notSubmitted(command, as: known, .diskStalled(retryAfter: 2), form, connection)
            return
        }
        switch replica.submit(
            command,
            definition: definition,
            as: known,
            context: connection.context,
            heldSince: connection.exchange?.startedAt,
            maxHold: form.maxHold,
            at: now
        )
        {
        case .taken(let id):
            var callback: Callback?
            if case .callback(var own) = command {
                own.origin.request = id
                // Its record may leave the memory meanwhile.
                own.notDecidedBefore = replica.decisionBound(of: own)
                callback = own
            }
            connection.exchange?.step = .committing(form, callback)
        case .refused(.tooManyPending):
            notSubmitted(command, as: known, .overloaded(retryAfter: 1), form, connection)
        case .refused(.tooLarge(let limit)):
            answer(
                connection,
                Problem.tooLarge("the command has more than \(limit) bytes").response
            )
        }
    }

    private func notSubmitted(
        _ command: Command,
        as known: RequestID?,
        _ problem: Problem,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) {
        guard case .callback(let callback) = command else {
            answer(connection, problem.response)
            return
        }
        undecided(callback, as: known, form, connection, else: problem)
    }

    /// The result of a command has come, or did not come in time.
    func complete(_ completion: Completion) {
        metrics.commitTime.observe(nanoseconds: now.nanoseconds(since: completion.submittedAt))
        guard let connection = connections.find(context: completion.context) else { return }
        if case .readmitting(let node, let directory) = connection.exchange?.step {
            readmitted(node, directory, completion.result, connection)
            return
        }
        if case .upgrading = connection.exchange?.step {
            return upgraded(completion.result, connection)
        }
        if case .takingIn(let callback, let id, let decision, let form, let maySubmit) =
            connection.exchange?.step
        {
            takenIn(
                completion.result,
                callback,
                as: id,
                decision,
                form,
                orSubmitting: maySubmit,
                connection
            )
            return
        }
        guard case .committing(let form, let callback) = connection.exchange?.step else { return }
        switch completion.result {
        case .timedOut:
            if let callback {
                undecided(callback, as: callback.origin.request, form, connection)
            } else {
                answer(connection, timedOut().response)
            }
        case .applied(.opened(let isNew, let view)):
            if isNew { metrics.opened += 1 }
            var response = json(AttemptBody.opened(view))
            if isNew { response.status = 201 }
            answer(connection, response)
        case .applied(.decided(let decision)):
            answer(connection, response(decision, form))
        case .applied(.refused(let refusal)):
            metrics.refused(refusal)
            if let callback, form.isLiveCall, refusal.isBoundOfAttempt {
                finish(.poll(callback, form), connection)
            } else {
                answer(connection, Problem(refusal).response)
            }
        case .applied(.flowDefined), .applied(.noted), .takenIn, .notTakenIn:
            fatalError("invariant broken: a request answered with \(completion.result)")
        }
    }

    func timedOut() -> Problem {
        if let problem = admissionProblem { return problem }
        let leader = replica.raft.leader?.number
        return replica.canCommit
            ? .undecidedInTime(retryAfter: 1, leader: leader)
            : .noQuorum(retryAfter: 2, leader: leader)
    }

    // MARK: Wording

    func response(_ decision: Decision, _ form: Exchange.ReplyForm) -> Response {
        switch form {
        case .opened: fatalError("invariant broken: an open answered like a callback")
        case .own(let event):
            var decision = decision.disclosed(to: event)
            metrics.decided(decision.disposition)
            do {
                let proof = try signer.sign(&decision.answer)
                return AnswerBody.response(decision, proof: proof)
            } catch {
                return error.response
            }
        case .platform(_, let callback):
            let disposition = decision.disclosed(to: callback.event).disposition
            metrics.decided(disposition)
            var response = response(decision.answer, form)
            response.headers.append(AnswerBody.dispositionHeader, disposition.name)
            return response
        }
    }

    func response(_ answer: Answer, _ form: Exchange.ReplyForm, wasHeld: Bool = false) -> Response {
        var answer = answer
        var proof: String?
        // An acknowledgement has no redirect.
        if answer.proof != nil, form.acknowledgement == nil {
            do { proof = try signer.sign(&answer) } catch { return error.response }
        }
        switch form {
        case .opened: fatalError("invariant broken: an open answered like a callback")
        case .own: return json(AnswerBody.bytes(answer, proof: proof))
        case .platform(let provider, let callback):
            guard let flow = replica.machine.flow(answer.flow) else {
                fatalError("invariant broken: an attempt's flow \(answer.flow) is not known")
            }
            return provider.response(to: callback, answer: answer, flow: flow, wasHeld: wasHeld)
        }
    }

    func json(_ body: [UInt8]) -> Response {
        Response(status: 200, contentType: "application/json", body: body)
    }

    func plain(_ status: Int, _ text: String) -> Response {
        Response(
            status: status,
            contentType: "text/plain; charset=utf-8",
            body: Array(text.utf8)
        )
    }
}

extension Route {
    /// The attempt of a route whose caller has shown a token.
    fileprivate var attemptOfToken: AttemptID? {
        switch self {
        case .openAttempt(let attempt), .showAttempt(let attempt), .callback(let attempt),
            .timeline(let attempt):
            attempt
        default: nil
        }
    }
}

extension Refusal {
    /// The attempt has no room to record more; its calls still need their next step.
    fileprivate var isBoundOfAttempt: Bool {
        [.tooManyCalls, .tooManyCallbacks, .tooManyBytes].contains(kind)
    }
}

extension Problem {
    fileprivate init(_ error: CallbackError, metrics: inout Metrics) {
        switch error {
        case .unauthenticated(let reason):
            metrics.unauthenticated += 1
            self = .badSignature(reason.rawValue)
        case .malformed(let field, let detail):
            self = .invalid(field: field, detail)
        case .unsupportedType(let expected):
            self = .unsupportedType(expected: expected)
        }
    }
}
