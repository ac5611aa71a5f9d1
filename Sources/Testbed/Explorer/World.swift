internal import HTTP
internal import Verification

/// Two calls and a bank around one node, after some events.
struct World {
    /// More requests than any call may need while nothing else happens.
    static let maxRequests = 20

    private(set) var events: [Event] = []
    private let scenario: Scenario
    private var log: Node.Log = []
    private var calls = [Call(), Call()]
    private var queued: [Callback?] = [nil, nil]
    private var lastResponses: [[UInt8]] = [[], []]
    private var hasSecond = false
    private var openAttempts = [0]
    /// The entries of the checker's unanswered requests, oldest first.
    private var checks: [PlatformRequest] = []
    private var carriers = Carriers()
    private var isLocked = false
    private var witness: Witness
    private var checkWitness = CheckWitness()
    /// Equal for worlds that go on alike.
    private(set) var fingerprint = 0
    /// Covers the last event's responses, and the state digest after it.
    private(set) var hash: UInt64 = 0

    init(_ scenario: Scenario) {
        self.scenario = scenario
        witness = Witness(scenario)
        var node = Node(scenario, replaying: [])
        for flow in scenario.flows { node.commit(.defineFlow(flow)) }
        node.commit(.open(scenario.open(0, by: node.origin())))
        log = node.log
        // An entry takes two events here, so none is spent on the orders of the first arrival.
        guard scenario.hasChecker else { return }
        if scenario.isDialled { _ = run(.dial(.placed)) }
        _ = run(.arrive(call: 0, attempt: 0, menu: nil))
    }

    // MARK: What can happen next

    var possibleEvents: [Event] {
        var events = calls.indices.flatMap(possibleEvents(ofCall:))
        if !hasSecond, !scenario.hasProbes { events.append(.openSecond) }
        if openAttempts.contains(0) { events.append(.confirmInApp) }
        if !openAttempts.isEmpty {
            events.append(.pass(seconds: Scenario.expirySeconds))
            if calls.contains(where: \.hasEnded) || scenario.isDialled {
                events.append(.pass(seconds: Scenario.graceSeconds))
            }
        }
        if calls[0].page?.gather != nil { events += ["5", "", "x", "*"].map(Event.persist) }
        if scenario.isDialled, openAttempts.contains(0) {
            events += carriers.possibleResponses.map(Event.dial)
        }
        if carriers.lateCall != nil { events.append(.carrierAnswersLate) }
        if scenario.hasProbes { events += possibleProbes.map(Event.probe) }
        return events + (scenario.hasChecker ? possibleChecks : possibleReports)
    }

    private var possibleProbes: [SubjectProbe] {
        [isLocked ? .openAtOtherNode : .reportFraud] + (openAttempts.contains(0) ? [] : [.erase])
            + (scenario.hasChecker && !isLocked ? [.guessWithDelays] : []) + possibleClientProbes
    }

    private var possibleClientProbes: [SubjectProbe] {
        guard scenario.flows[0].takesReasons, !isLocked else { return [] }
        return [.reportWrongCodes, .reportFraudInApp]
            + (scenario.drawsDigits ? [.playRecording] : [])
    }

    private var possibleChecks: [Event] {
        var events: [Event] = [.guessSlowly]
        for number in checks.indices where checks.firstIndex(of: checks[number]) == number {
            events += [.right, .wrong, .failed].map { .finishCheck(number, $0) }
        }
        if checkWitness.hasOpenChecks { events.append(.pass(seconds: Scenario.checkSeconds)) }
        if openAttempts.contains(0) { events += [.cancel, .guessInParallel] }
        if calls[0].page?.gather != nil {
            events += [.wrong, .failed, nil].map(Event.persistWithPIN)
        }
        return events
    }

    private var possibleReports: [Event] {
        var events: [Event] = []
        if !openAttempts.contains(0), scenario.kind == .code || scenario.kind == .speak {
            events.append(.guessLate)
        }
        for attempt in openAttempts where scenario.kind != .confirm {
            events.append(.type(.right, attempt: attempt))
            if scenario.kind != .approve { events.append(.type(.wrong, attempt: attempt)) }
        }
        if scenario.kind == .code, self.events.isEmpty { events.append(.guessByOpen) }
        return events
    }

    private func possibleEvents(ofCall number: Int) -> [Event] {
        let call = calls[number]
        var events: [Event] = queued[number] == nil ? [] : [.drain(call: number)]
        if call.lastRequest != nil || call.awaited != nil { events.append(.retry(call: number)) }
        guard !call.hasEnded else { return events }
        if call.isRinging || scenario.hasProbes && call.page?.target == Scenario.agent {
            events.append(.arrive(call: number, attempt: call.isRinging ? 0 : nil, menu: nil))
        }
        if scenario.isDialled, call.attempt != nil { events.append(.loseEnd(call: number)) }
        if call.isRinging { return events + [.hangUp(call: number)] }
        // Unless an open names one, the two calls are alike.
        let mayStart =
            !scenario.isDialled
            && (number == 0 || calls[0].attempt != nil || scenario.namesCall || hasSecond)
        if call.attempt == nil && mayStart || call.page?.target != nil && call.attempt == 0 {
            var urls: [Int?] = (call.attempt == nil ? [0] : []) + (hasSecond ? [1] : [])
            if number == 0, hasSecond || scenario.namesCall && call.attempt == nil {
                urls.append(nil)
            }
            // A checker's result, not the digits, says whether they are right.
            let menus: [Key?] =
                scenario.needsPrompt
                ? [nil, .right, .fraud] : [nil, scenario.hasChecker ? .right : .wrong]
            events += urls.flatMap { url in
                menus.map { .arrive(call: number, attempt: url, menu: $0) }
            }
        }
        guard let attempt = call.attempt else { return events }
        if call.page?.gather != nil {
            let keys: [Key] =
                [.right] + (scenario.kind == .speak && !scenario.drawsDigits ? [] : [.wrong])
                + (scenario.hasFraudKey ? [.fraud] : [])
            events +=
                scenario.hasChecker
                ? [.enterPIN(call: number)]
                    + (scenario.hasFraudKey ? [.press(call: number, .fraud, isQueued: false)] : [])
                : keys.flatMap { key in
                    [false, true].map { .press(call: number, key, isQueued: $0) }
                }
            if scenario.flows[attempt].agentKey != nil {
                events.append(.press(call: number, .agent, isQueued: false))
            }
            if scenario.hasProbes, scenario.hasKeys, !witness.hasHeardCode(number, of: attempt) {
                events.append(.playGreeting(call: number))
            }
            if call.held == nil { events.append(.staySilent(call: number)) }
        }
        if call.awaited != nil { events.append(.loseResult(call: number)) }
        if call.page?.next != nil { events.append(.proceed(call: number)) }
        if !witness.isMachine(number, of: attempt) { events.append(.detectMachine(call: number)) }
        return events + [.hangUp(call: number)]
    }

    // MARK: Events

    /// Runs an event, and returns the rules that it has broken.
    ///
    /// With `isFinal` nothing goes on from here, so the fingerprint is not needed.
    mutating func run(_ event: Event, isFinal: Bool = false) -> [Rule] {
        events.append(event)
        var node = Node(scenario, replaying: log)
        switch event {
        case .arrive(let call, let attempt, let menu): arrive(call, at: attempt, menu: menu, &node)
        case .press(let call, let key, let isQueued): press(key, call, isQueued: isQueued, &node)
        case .drain(let call): drain(call, &node)
        case .proceed(let call):
            let entry = calls[call].held.take()
            send(request(call, query: calls[call].page?.next), entry, &node)
        case .staySilent(let call): staySilent(call, &node)
        case .detectMachine(let call):
            _ = node.serve(
                PlatformRequest(
                    call: call,
                    attempt: calls[call].attempt,
                    form: [["AnsweredBy", "machine_start"]]
                )
            )
            witness.detectMachine(call, of: calls[call].attempt ?? 0)
            if scenario.hasChecker, scenario.needsPrompt {
                checkWitness.dismiss(Scenario.calls[call])
            }
        case .hangUp(let call):
            report(calls[call].isRinging ? "no-answer" : "completed", call, &node)
            calls[call].end()
            witness.setLive(false, call, of: calls[call].attempt ?? 0)
        case .loseEnd(let call): calls[call].end()
        case .dial(let response): dial(response, &node)
        case .carrierAnswersLate: carriers.answerLate(&node)
        case .probe(let probe):
            if let rule = probe.run(scenario, &node) { witness.broken.append(rule) }
        case .playGreeting(let call): playGreeting(call, &node)
        case .retry(let call):
            if let request = calls[call].awaited {
                check(request, result: nil, &node)
                break
            }
            let response = calls[call].lastRequest.flatMap { node.serve($0)?.response.body }
            witness.require(response == lastResponses[call], else: .retryDiffers)
        case .openSecond:
            guard case .opened = node.commit(.open(scenario.open(1, by: node.origin()))) else {
                break
            }
            hasSecond = true
            // Nothing tells a retry at the fixed URL from the call's next visit.
            if calls[0].lastRequest?.attempt == nil { calls[0].lastRequest = nil }
        case .confirmInApp: node.report(nil, for: 0)
        case .type(let key, let attempt):
            node.report(scenario.digits(key, of: attempt, isTyped: true), for: attempt)
            witness.observe(attempt, isTyped: true, node.machine, scenario)
        case .pass(let seconds): pass(seconds: seconds, &node)
        case .enterPIN(let call): press(.right, call, isQueued: false, &node)
        case .finishCheck(let number, let result):
            check(checks.remove(at: number), result: result, &node)
        case .loseResult(let call):
            calls[call].page = calls[call].awaited.take().map { Page(node.hold($0).response) }
            witness.require(calls[call].page?.next?.contains("digest=") != true, else: .pinInURL)
        case .cancel: node.report(.cancel, for: 0, key: "cancel")
        case .guessInParallel:
            for key in 0..<scenario.maxTries + 4 {
                node.report(Scenario.pin, for: 0, key: "parallel\(key)")
            }
        case .persist(let digits): persist(with: digits, &node)
        case .persistWithPIN(let result): persist(with: Scenario.pin, result: result, &node)
        case .guessSlowly: guessSlowly(&node)
        case .guessLate: guessLate(&node)
        case .guessByOpen:
            let results = [Key.wrong, .right].map {
                node.commit(.open(scenario.open(0, code: $0, by: node.origin(client: "other"))))
            }
            witness.require(results[0] == results[1], else: .guessesByOpen)
        }
        observeChecks(&node)
        for attempt in scenario.flows.indices where !event.isLast {
            witness.observe(attempt, node.machine, scenario)
        }
        hash = node.hash ^ node.machine.digest.fingerprint
        if !isFinal { settle(node) }
        defer { witness.broken = [] }
        return witness.broken
    }

    /// The rules that are broken when an honest person goes on from here.
    func playHonestPerson() -> [Rule] {
        openAttempts.flatMap { attempt in
            let person = HonestPerson(attempt, scenario, calls, carriers)
            return person.startingPoints.flatMap { call in
                var node = Node(scenario, replaying: log)
                return person.play(from: call, &node)
            }
        }
    }

    /// The rules that are broken when an impatient person answers one of the current prompts.
    func playImpatientPerson() -> [Rule] {
        calls.indices.flatMap { call -> [Rule] in
            guard let attempt = calls[call].attempt, openAttempts.contains(attempt), !isLocked
            else { return [] }
            return ImpatientPerson(on: call, of: attempt, scenario, calls, carriers, log)?.play()
                ?? []
        }
    }

    /// The rules that are broken when a page reports typed entries from here.
    func playWebForm() -> [Rule] { WebForm(scenario: scenario, log: log).play() }

    private func report(_ status: String, _ call: Int, _ node: inout Node) {
        _ = node.serve(
            .status(status, call, of: calls[call].attempt, query: carriers.query(of: call))
        )
    }

    private mutating func dial(_ response: Carriers.Response, _ node: inout Node) {
        guard node.machine.hasPendingDials || Carriers.askForRing(&node) else { return }
        guard let call = carriers.send(response, &node) else {
            let isFirstRing = node.dials.allSatisfy { $0.key == nil }
            let isOpen = node.machine.state(of: Scenario.ids[0]) == .open
            return witness.require(isOpen || isFirstRing || isLocked, else: .ringHarms)
        }
        (calls[call].attempt, calls[call].isRinging) = (0, true)
        if response == .placed { report("ringing", call, &node) }
    }

    private mutating func playGreeting(_ call: Int, _ node: inout Node) {
        for tones in scenario.greeting(on: call) {
            guard let gather = calls[call].page?.gather,
                let served = node.serve(request(call, query: gather, digits: tones))
            else { return }
            let page = Page(served.response)
            let hasPassed =
                openAttempts.contains(0) && node.machine.state(of: Scenario.ids[0]) == .verified
            witness.require(!hasPassed && !page.says(.code), else: .mailboxPasses)
            calls[call].page = page
        }
    }

    private func request(_ call: Int, query: String? = nil, digits: String? = nil)
        -> PlatformRequest
    {
        .voice(call, of: calls[call].attempt, query: query ?? "", digits: digits)
    }

    private mutating func arrive(_ call: Int, at url: Int?, menu: Key?, _ node: inout Node) {
        let meant = url ?? (hasSecond ? 1 : 0)
        var request = request(call, digits: menu.map { scenario.digits($0, of: meant, on: call) })
        request.attempt = url
        let isPickedUp = calls[call].isRinging
        if isPickedUp { (request.query, calls[call].isRinging) = (carriers.query(of: call), false) }
        witness.require(node.attempt(of: request) == meant, else: .otherAttempt)
        calls[call].attempt = node.attempt(of: request)
        witness.setLive(true, call, of: node.attempt(of: request))
        send(request, menu.map { Witness.Entry(call: call, key: $0, isAnswer: false) }, &node)
        guard isPickedUp, openAttempts.contains(0) else { return }
        let isServed = calls[call].page?.says(.otherCall) == false
        // Of two calls that are both picked up, either may be served.
        guard call == 0 || !witness.isLive(0, of: 0) else { return }
        let isSuperseded = carriers.isSuperseded(call, node)
        witness.require(isServed != isSuperseded, else: isServed ? .unentitledCall : .ringHarms)
    }

    private mutating func press(_ key: Key, _ call: Int, isQueued: Bool, _ node: inout Node) {
        let attempt = calls[call].attempt ?? 0
        let request = request(
            call,
            query: calls[call].page?.gather,
            digits: scenario.digits(key, of: attempt, on: call)
        )
        let entry = Witness.Entry(
            call: call,
            key: key,
            isAnswer: witness.hasHeardPrompt(call, of: attempt)
        )
        guard isQueued else { return send(request, entry, &node) }
        let (response, callback) = node.hold(request)
        let page = Page(response)
        (calls[call].page, calls[call].held, queued[call]) = (page, entry, callback)
        witness.play(page, to: call, of: attempt, after: nil, scenario)
    }

    private mutating func drain(_ call: Int, _ node: inout Node) {
        guard let callback = queued[call].take(),
            let attempt = Scenario.ids.firstIndex(of: callback.attempt)
        else { return }
        let applied = node.commit(.callback(callback))
        guard let entry = calls[call].held else { return }
        witness.observe(attempt, after: entry, node.machine, scenario)
        // The call's own repeat will get this very response, so it is checked now.
        if entry.key != .fraud { calls[call].held = nil }
        guard case .decided(let decision) = applied, decision.answer.spokenCode != nil else {
            return
        }
        witness.checkReading(to: call, of: attempt, isRetry: decision.disposition == .repeated)
        witness.grantCode(to: call, of: attempt)
    }

    private mutating func send(
        _ request: PlatformRequest,
        _ entry: Witness.Entry?,
        _ node: inout Node
    ) {
        let (call, attempt) = (request.call, node.attempt(of: request))
        let before = node.machine.attempt(Scenario.ids[attempt])
        guard let (response, isRecorded) = node.serve(request) else {
            (calls[call].awaited, calls[call].page, calls[call].lastRequest) = (request, nil, nil)
            return checks.append(request)
        }
        if isRecorded { (calls[call].lastRequest, lastResponses[call]) = (request, response.body) }
        let page = Page(response)
        calls[call].page = page
        let after = node.machine.attempt(Scenario.ids[attempt])
        // A silence or a repeat only brings what the call was given before the lock.
        if isLocked, scenario.needsPrompt, page.says(.first) || page.says(.code) {
            witness.require(
                after?.counts.callbacks == before?.counts.callbacks,
                else: .lockedCallAsked
            )
        }
        if page.target == Scenario.agent {
            let (id, name) = (Scenario.ids[attempt], Scenario.calls[call])
            witness.require(
                after?.state == before?.state && after?.triesLeft == before?.triesLeft,
                else: .transferDecides
            )
            let isShown = node.machine.timeline(id)?.contains {
                $0.isTransferred && $0.call == name
            }
            witness.require(isShown == true, else: .transferNotRecorded)
        }
        witness.observe(attempt, after: entry, node.machine, scenario)
        // A call that returns from the agent starts over, and so can send an earlier request again.
        let isRetry = after?.counts.repeated != before?.counts.repeated
        witness.play(page, to: call, of: attempt, after: entry, isRetry: isRetry, scenario)
    }

    /// Goes on with an entry that the checker was asked about: commits a result, or without one a retry.
    private mutating func check(
        _ request: PlatformRequest,
        result: DigitsEntry?,
        _ node: inout Node
    ) {
        let (call, attempt) = (request.call, node.attempt(of: request))
        guard let response = node.serve(request, result: result)?.response else {
            return checks.append(request)
        }
        let entry = Witness.Entry(call: call, key: .right, isAnswer: true)
        witness.observe(attempt, after: entry, node.machine, scenario)
        if calls[call].lastRequest == request {
            witness.require(response.body == lastResponses[call], else: .retryDiffers)
        }
        guard calls[call].awaited == request else { return }
        calls[call].awaited = nil
        (calls[call].lastRequest, lastResponses[call]) = (request, response.body)
        guard !calls[call].hasEnded else { return }
        let page = Page(response)
        calls[call].page = page
        witness.play(page, to: call, of: attempt, after: entry, scenario)
    }

    private mutating func observeChecks(_ node: inout Node) {
        for commit in node.entries { witness.broken += checkWitness.observe(commit, scenario) }
        node.entries = []
    }

    private mutating func pass(seconds: UInt32, _ node: inout Node) {
        observeChecks(&node)
        node.pass(seconds: seconds)
        if seconds >= Scenario.checkSeconds { checkWitness.endOpenChecks() }
    }

    private mutating func staySilent(_ call: Int, _ node: inout Node) {
        for _ in 0..<Self.maxRequests {
            guard let next = calls[call].page?.next else { return }
            send(request(call, query: next), nil, &node)
        }
        witness.require(false, else: .endlessCall)
    }

    private mutating func persist(
        with digits: String,
        result: DigitsEntry? = nil,
        _ node: inout Node
    ) {
        guard var page = calls[0].page else { return }
        defer { calls[0].page = page }
        for _ in 0..<Self.maxRequests {
            guard let gather = page.gather else {
                let isMachine = witness.isMachine(0, of: calls[0].attempt ?? 0)
                return witness.require(!page.endsInSilence || isMachine, else: .silentEnd)
            }
            let request = request(0, query: gather, digits: digits)
            // Without a response the platform sends the same request again.
            if let served = node.serve(request)
                ?? result.flatMap({ node.serve(request, result: $0) })
            {
                page = Page(served.response)
            }
        }
        witness.require(false, else: .endlessCall)
    }

    private mutating func guessSlowly(_ node: inout Node) {
        for number in 0..<scenario.maxTries + 4 {
            for attempt in 0...(hasSecond ? 1 : 0) {
                node.report(Scenario.pin, for: attempt, key: "slow\(number / 2)")
            }
            pass(seconds: Scenario.checkSeconds, &node)
        }
    }

    private mutating func guessLate(_ node: inout Node) {
        for code in ["900001", "900002", "900003", scenario.digits(.right, of: 0, isTyped: true)] {
            node.report(code, for: 0)
        }
        witness.require(
            node.machine.timeline(Scenario.ids[0])?.last?.check != .right,
            else: .lateGuesses
        )
    }

    // MARK: Merging

    /// The fingerprint leaves out indexes, times, repeat counts and the order of a timeline's entries.
    private mutating func settle(_ node: borrowing Node) {
        log = node.log
        var hasher = Hasher()
        openAttempts = []
        for (number, id) in Scenario.ids.prefix(2).enumerated() {
            guard let view = node.machine.attempt(id) else { continue }
            if view.state == .open { openAttempts.append(number) }
            hasher.combine(view.outcome?.verifiedCall)
            hasher.combine(node.machine.timeline(id)?.reduce(0) { $0 &+ Self.hash(of: $1) })
        }
        var witness = witness
        witness.broken = []
        hasher.combine(witness)
        hasher.combine(calls)
        hasher.combine(checks)
        hasher.combine(checkWitness)
        hasher.combine(queued.map(\.?.key))
        hasher.combine(
            node.machine.nextDeadline.map { $0.milliseconds - node.machine.time.milliseconds }
        )
        isLocked = node.isLocked
        hasher.combine(isLocked)
        if scenario.isDialled {
            hasher.combine(carriers)
            hasher.combine(node.machine.time)
        }
        fingerprint = hasher.finalize()
    }

    private static func hash(of entry: TimelineEntry) -> Int {
        var hasher = Hasher()
        if case .dial(let dial) = entry.what {
            hasher.combine(
                "\(dial.number) \(dial.status.rawValue) \(dial.isFailover) \(dial.claim?.carrier ?? "")"
            )
        } else {
            hasher.combine(entry.what)
        }
        // The key of a report has the position in the log.
        hasher.combine(entry.call == nil ? nil : entry.key)
        hasher.combine(entry.check)
        hasher.combine(entry.disposition)
        hasher.combine(entry.answer)
        return hasher.finalize()
    }
}
