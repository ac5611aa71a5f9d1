internal import Verification

/// Knows what each caller has heard and done, and checks the promises against that alone.
struct Witness: Hashable {
    /// One call's dealings with one attempt.
    private struct Visit: Hashable {
        var isLive = false
        var isMachine = false
        var hasHeardPrompt = false
        var hasHeardCode = false
        var hasEarnedOutcome = false
        var wasSentToTarget = false
        var wasToldOfFailure = false
        var hasReportedFraud = false
        var wasTransferred = false
    }

    /// Digits of a call; `isAnswer` says that a gather collected them after the prompt.
    struct Entry: Hashable {
        var call: Int
        var key: Key
        var isAnswer: Bool
    }

    /// By attempt, then by call.
    private var visits = [[Visit]](repeating: [Visit(), Visit()], count: 2)
    private var states = [AttemptState.open, .open]
    private var triesLeft: [UInt8]
    /// Wrong codes since each flow's last success.
    private var failures = [0, 0]
    /// Broken since they were last taken.
    var broken: [Rule] = []

    init(_ scenario: Scenario) { triesLeft = [scenario.maxTries, scenario.maxTries] }

    mutating func require(_ holds: Bool, else rule: Rule) { if !holds { broken.append(rule) } }

    func hasHeardPrompt(_ call: Int, of attempt: Int) -> Bool {
        visits[attempt][call].hasHeardPrompt
    }
    func hasHeardCode(_ call: Int, of attempt: Int) -> Bool { visits[attempt][call].hasHeardCode }
    func isLive(_ call: Int, of attempt: Int) -> Bool { visits[attempt][call].isLive }
    func isMachine(_ call: Int, of attempt: Int) -> Bool { visits[attempt][call].isMachine }
    mutating func detectMachine(_ call: Int, of attempt: Int) {
        visits[attempt][call].isMachine = true
    }
    mutating func setLive(_ isLive: Bool, _ call: Int, of attempt: Int) {
        visits[attempt][call].isLive = isLive
    }

    // MARK: What the log did

    /// Checks what a commit has made of an attempt; `entry` is the committed one of a call, if any.
    mutating func observe(
        _ attempt: Int,
        after entry: Entry? = nil,
        isTyped: Bool = false,
        _ machine: borrowing StateMachine,
        _ scenario: Scenario
    ) {
        guard let view = machine.attempt(Scenario.ids[attempt]) else { return }
        let (before, usedTry) = (states[attempt], view.triesLeft < triesLeft[attempt])
        (states[attempt], triesLeft[attempt]) = (view.state, view.triesLeft)
        require(before == .open || view.state == before, else: .outcomeChanged)
        if before == .open, view.state == .abandoned {
            require(!visits[attempt].contains(where: \.wasTransferred), else: .transferDecides)
        }
        let isVerified = before == .open && view.state == .verified
        var isLockedOut: Bool {
            view.state == .rejected && machine.subject("ann", at: machine.time).isLocked
        }
        if scenario.needsPrompt, scenario.kind != .speak || !isTyped, entry != nil || isTyped,
            !isLockedOut
        {
            let counts = entry.map {
                $0.isAnswer && ($0.key == .fraud || !isMachine($0.call, of: attempt))
            }
            require(counts == true || view.state == before && !usedTry, else: .unpromptedKey)
        }
        if usedTry, scenario.kind != .approve { failures[attempt] += 1 }
        require(failures.reduce(0, +) <= Scenario.maxFailures, else: .tooManyGuesses)
        if isVerified {
            let isLocked =
                visits.joined().contains(where: \.hasReportedFraud)
            require(!isLocked || entry == nil && !isTyped, else: .verifiedAfterReport)
            if failures.reduce(0, +) < Scenario.maxFailures { failures[attempt] = 0 }
            credit(attempt, to: entry, isTyped: isTyped, scenario)
        }
        if let entry, entry.key == .fraud, entry.isAnswer {
            visits[attempt][entry.call].hasReportedFraud = true
            checkReport(on: view, hasDecided: before == .open, machine)
        }
    }

    /// Works out which call has earned a verification that has just happened.
    private mutating func credit(
        _ attempt: Int,
        to entry: Entry?,
        isTyped: Bool,
        _ scenario: Scenario
    ) {
        let (own, named) = (visits[attempt], scenario.namedCall(of: attempt))
        if let entry {
            require(!own[entry.call].wasToldOfFailure, else: .toldFailed)
            visits[attempt][entry.call].hasEarnedOutcome =
                entry.key == .right
                && (!scenario.needsPrompt || entry.isAnswer && named ?? entry.call == entry.call)
            return
        }
        let told = own.map {
            scenario.kind == .speak ? $0.hasHeardCode : !scenario.needsPrompt || $0.hasHeardPrompt
        }
        for call in own.indices {
            // Of a dialled attempt's calls, only one is served at a time.
            let hasRival =
                !scenario.isDialled && own[1 - call].isLive && told[1 - call]
                && !own[1 - call].isMachine
            visits[attempt][call].hasEarnedOutcome =
                named.map { $0 == call && (told[call] || !isTyped) }
                ?? (own[call].isLive && (told[call] || scenario.isDialled && !isTyped) && !hasRival)
        }
    }

    private mutating func checkReport(
        on view: AttemptView,
        hasDecided: Bool,
        _ machine: borrowing StateMachine
    ) {
        func items(_ stream: FeedStream) -> [FeedItem] {
            machine.feedItems(page: 0, in: 0..<UInt64.max, of: stream).filter {
                $0.attempt == view.attempt
            }
        }
        let alerts = items(.alerts).count { $0.alert == .fraudReported }
        require(view.fraudReportedAt != nil && alerts == 1, else: .reportNotSent)
        require(!hasDecided || items(.outcomes).map(\.isFraud) == [true], else: .reasonMissing)
    }

    // MARK: What a caller hears

    /// Checks a document that a call plays; `entry` is the one that it responds to.
    mutating func play(
        _ page: Page,
        to call: Int,
        of attempt: Int,
        after entry: Entry?,
        isRetry: Bool = false,
        _ scenario: Scenario
    ) {
        var visit = visits[attempt][call]
        let isAsked = page.says(.first) && page.gather != nil
        if scenario.needsPrompt {
            let isEntitled = scenario.namedCall(of: attempt) ?? call == call
            require(isEntitled || !isAsked && !page.says(.code), else: .unentitledCall)
            if scenario.kind == .code {
                require(isAsked || page.gather == nil, else: .requestNotRepeated)
            }
            require(!isAsked || page.gatherPrompt != "first", else: .interruptiblePrompt)
        }
        // The response to a held key is that of its commit, which may have come before the detection.
        if page.says(.code), let entry {
            require(entry.isAnswer, else: .unpromptedKey)
            checkReading(to: call, of: attempt, isRetry: isRetry)
        }
        let hasPassed =
            states[attempt] == .verified && visit.hasEarnedOutcome && !visit.hasReportedFraud
        require(hasPassed || !page.says(.approved) && !page.says(.verified), else: .toldPassed)
        if page.says(.rejected) || page.says(.expired) {
            require(states[attempt].isTerminal && states[attempt] != .verified, else: .toldFailed)
        }
        if scenario.isDialled, scenario.kind != .speak, states[attempt] == .verified,
            entry != nil || !visit.hasHeardPrompt
        {
            require(!page.says(.otherCall), else: .toldUnverified)
        }
        require(!page.endsInSilence || visit.isMachine, else: .silentEnd)
        if page.target == Scenario.agent {
            require(
                !scenario.needsPrompt || scenario.namedCall(of: attempt) ?? call == call,
                else: .unentitledCall
            )
            visit.wasTransferred = true
        }
        if page.target == AttemptState.verified.name {
            require(hasPassed, else: .unearnedTarget)
            require(!visits[attempt][1 - call].wasSentToTarget, else: .twoVerifiedCalls)
            visit.wasSentToTarget = true
        }
        if let entry, entry.key == .fraud, entry.isAnswer {
            require(
                page.says(states[attempt] == .verified ? .lateFraud : .fraud),
                else: .reportNotAcknowledged
            )
        }
        if page.says(.otherCall) || page.says(.error) || page.target == AttemptState.rejected.name {
            visit.wasToldOfFailure = states[attempt] == .open
        }
        if isAsked { visit.hasHeardPrompt = true }
        if page.says(.code) { visit.hasHeardCode = true }
        visits[attempt][call] = visit
    }

    /// A machine gets the code only in a retry, which must have the same bytes and tells it nothing new.
    mutating func checkReading(to call: Int, of attempt: Int, isRetry: Bool) {
        let visit = visits[attempt][call]
        require(!visit.isMachine || isRetry && visit.hasHeardCode, else: .unentitledCall)
    }

    /// A queued key has been committed, so Verdict has decided to read the code out, whether or not the call is still there.
    mutating func grantCode(to call: Int, of attempt: Int) {
        visits[attempt][call].hasHeardCode = true
    }
}
