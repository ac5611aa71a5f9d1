extension AttemptRecord {
    /// The answer that a callback got when it was first received, the same for ever.
    func answer(toCallback position: Int) -> Answer {
        let lines = callbacks.span
        if position == verdict?.callback || state(before: position).isTerminal {
            var answer = terminalAnswer(lines[position].reply, to: lines[position].call)
            answer.isIgnored =
                lines[position].check == .ignored
                && saysIgnored(to: lines[position].provider, late: lines[position].call)
            if attemptRules.marksTypedEntries, position == verdict?.callback,
                lines[position].event == .digits, lines[position].call == nil
            {
                answer.isCallVerified = state == .verified
            }
            return answer
        }
        let prompt: Prompt =
            switch lines[position].check {
            case nil, .right, .locked, .keyPress, .fraud, .ignored, .agentKey: .first
            case .wrong, .duplicate, .wrongDraw: .retry
            case .incomplete, .loneFraudKey: .incomplete
            case .unchecked: .unchecked
            }
        var answer = openAnswer(
            lines[position].reply,
            prompt: prompt,
            index: lines[position].index,
            triesUsed: lines[position].triesUsed,
            lines: position + 1,
            skippedSteps: unansweredEntries(
                of: lines[position].call,
                lines: position + 1,
                before: lines[position].index
            )
        )
        // In a `speak` flow, these two follow a typed code.
        let isTyped =
            flow.definition.kind == .speak && [.wrong, .duplicate].contains(lines[position].check)
        if !isTyped {
            chooseEntry(of: lines[position].call, lines: position + 1, in: &answer)
        }
        answer.followsPickup =
            dialing != nil && lines[position].event == .answered && answer.prompt == .first
            && attemptRules.pausesForEveryLoss
        answer.publicOrigin = lines[position].publicOrigin
        answer.isIgnored =
            lines[position].check == .ignored && saysIgnored(to: lines[position].provider)
        if stated.contains(.extension), let dialing, case let call = lines[position].call,
            callbacks.firstIndex(where: { $0.gavePrompt && $0.call == call }) == position
        {
            answer.switchboard = DialingView(
                destination: dialing.destination,
                salt: salt,
                dials: []
            )
        }
        return answer
    }

    private func saysIgnored(to provider: String) -> Bool {
        attemptRules.explainsUncountedCallbacks && provider == Callback.ownProvider
    }

    /// A late key is answered before the log has it, so only what no later entry can change may count.
    func saysIgnored(to provider: String, late call: String?) -> Bool {
        saysIgnored(to: provider) && !hasPrompted(call)
    }

    /// The answer to a request that is not recorded, such as a poll: the outcome, or the step that the call is at.
    ///
    /// `isFull` says that the attempt may not be able to record another request.
    func currentAnswer(
        to call: String?,
        isFallback: Bool,
        isEntry: Bool = false,
        isFull: Bool = false,
        at requestLevel: FeatureLevel
    ) -> Answer {
        guard state == .open else {
            let reply = finalReply(
                to: call,
                isEntry: isEntry,
                isFallback: isFallback,
                at: requestLevel
            )
            return terminalAnswer(reply, to: call)
        }
        var reply = currentStep(of: call)
        // A held call's result may still be committed, and a poll leaves no line that would stop it.
        if reply == .failed, mayGetVerdict(call) { reply = .gather }
        // The prompt could not be recorded, so no key would ever count.
        if isFull, reply == .gather, needsPromptBeforeKey, !hasPrompted(call) { reply = .failed }
        var answer = openAnswer(
            reply,
            prompt: flow.definition.kind == .confirm ? .retry : .first,
            index: movedIndex,
            triesUsed: triesUsed,
            lines: callbacks.count,
            skippedSteps: unansweredEntries(of: call, lines: callbacks.count, before: nil)
        )
        chooseEntry(of: call, lines: callbacks.count, in: &answer)
        // A poll is not recorded, so it repeats the fallback that the call was last given.
        answer.publicOrigin =
            callbacks.last { $0.call == call && $0.publicOrigin?.contains(" ") == true }?
            .publicOrigin
        answer.offersAgent = offersAgent(to: call)
        return answer
    }

    /// Lets a gather ask for the confirmation of a fraud digit, or for drawn digits.
    private func chooseEntry(of call: String?, lines: Int, in answer: inout Answer) {
        guard case .gather(_, let triesLeft, let step) = answer.next, let call,
            answer.prompt != .code
        else { return }
        if LoneFraudKey.followsKeyedCode(call, lines: lines, in: self) {
            answer.prompt = .keyedCode
            return
        }
        guard let length = flow.definition.drawnDigits else { return }
        let left = flow.definition.kind == .speak ? drawsLeft(after: lines) : triesLeft
        answer.next = .gather(digits: length, triesLeft: left, step: step)
        answer.drawsForCall = call
    }

    /// The answer of an attempt that was open; `lines` and `triesUsed` are the counts at the time of the answer.
    private func openAnswer(
        _ reply: Reply,
        prompt: Prompt,
        index: EntryIndex,
        triesUsed: UInt8,
        lines: Int,
        skippedSteps: Int
    ) -> Answer {
        var settings: FlowDefinition { flow.definition }
        var answer = Answer(
            attempt: id,
            state: .open,
            index: index,
            next: .none,
            flow: settings.digest
        )
        answer.variables = variables
        answer.isUnchecked =
            reply == .gather && prompt == .unchecked || reply == .failed && settings.checker != nil
        switch reply {
        case .nothing, .final, .fraudReceived: break
        case .turnedAway:
            (answer.next, answer.prompt, answer.isCallVerified) = (.hangup, .otherCall, false)
        case .failed: (answer.next, answer.prompt) = (.hangup, .error)
        case .hangup: answer.next = .hangup
        case .goodbye: (answer.next, answer.prompt) = (.hangup, .goodbye)
        case .agent:
            answer.next = .redirect(url: settings.agentURL ?? "")
            (answer.prompt, answer.isCallVerified) = (.agent, false)
        case .gather, .speak:
            answer.next = .gather(
                digits: codeShape?.length ?? settings.digits,
                triesLeft: maxTries > triesUsed ? maxTries - triesUsed : 0,
                step: UInt32(triesUsed) + UInt32(freeEntries(before: lines) + skippedSteps) + 1
            )
            answer.minDigits = settings.minDigits
            answer.gathersSymbols = codeShape?.hasSymbols ?? false
            if attemptRules.hasCallSettings { answer.prompt = prompt }
            if reply == .speak { (answer.prompt, answer.spokenCode) = (.code, generatedCode) }
        case .wait:
            answer.next = .wait(seconds: settings.waitSeconds)
            // In a `code` flow the caller has done all that was asked.
            if attemptRules.hasCallSettings {
                answer.prompt = settings.kind == .code ? .hold : prompt
            }
        }
        return answer
    }

    /// The answer of a decided attempt; a function of the attempt and the call alone.
    func terminalAnswer(_ reply: Reply, to call: String?) -> Answer {
        guard let verdict else { fatalError("invariant broken: \(id) has no verdict") }
        var answer = Answer(
            attempt: id,
            state: state,
            index: verdict.moment.index,
            next: .hangup,
            flow: flow.definition.digest
        )
        answer.variables = variables
        answer.isFraud = isFraud && attemptRules.acknowledgesFraud
        answer.acknowledgesFraud = reply == .fraudReceived
        if call != nil && attemptRules.verifiesOneCall || reply == .turnedAway {
            answer.isCallVerified = state == .verified && (reply == .final || reply == .failed)
        }
        switch reply {
        case .turnedAway: answer.prompt = isHandledElsewhere ? .handled : .otherCall
        case .failed: answer.prompt = .error
        case .fraudReceived where state == .verified: answer.prompt = .lateFraud
        default:
            if reply == .fraudReceived { answer.prompt = .fraud }
            if let target = targets.first(where: { $0.state == state }) {
                answer.next = .redirect(url: target.url)
                answer.proof = proof(for: call, decidedAt: verdict.moment.time)
            } else if isFraud, flow.definition.fraudKey != nil {
                // Only a flow with that key must translate this prompt.
                answer.prompt = .fraud
            } else if flow.definition.kind == .approve, state == .verified {
                answer.prompt = .approved
            }
        }
        return answer
    }

    /// Whether a call that is turned away may well be that of the person who has verified the attempt.
    ///
    /// The `other_call_prompt` of a `speak` flow is neutral already.
    private var isHandledElsewhere: Bool {
        attemptRules.saysAlreadyHandled && state == .verified && flow.definition.kind != .speak
            && (verifiedCall == nil || dialing != nil)
    }

    private func proof(for call: String?, decidedAt: LogTime) -> Proof? {
        guard let proofKey, let seconds = flow.definition.call?.proofSeconds else { return nil }
        var proof = Proof(
            key: proofKey,
            call: call ?? verifiedCall,
            issuedAt: decidedAt,
            expiresAt: decidedAt.advanced(bySeconds: seconds)
        )
        guard attemptRules.bindsProofs else { return proof }
        proof.flow = flow.definition.name
        if !isCompact { proof.binding = Proof.Binding(id, subject: subject, variables: variables) }
        return proof
    }

    /// The attempt as it was when it was opened: the answer to its open, the same for ever.
    var openedView: AttemptView {
        var view = AttemptView(
            attempt: id,
            flow: flow.definition.name,
            subject: subject,
            state: .open,
            openedAt: opened.time,
            expiresAt: expiresAt,
            triesLeft: maxTries,
            outcome: nil,
            counts: AttemptView.Counts()
        )
        if stated.contains(.generate) { view.generatedCode = generatedCode }
        if attemptRules.warnsOfOldProofs {
            view.targetsWithProof = targets.filter(\.hasProof).map(\.state)
            view.targetsWithEncodedProof = targets.filter(\.hasEncodedProof).map(\.state)
            view.dialsWithoutChallenge =
                dialing != nil && challenge == nil && flow.definition.kind == .code
                && flow.definition.checker == nil
        }
        view.isFlowMissing = stated.contains(.missingFlow)
        if language != nil { view.language = flow.definition.language }
        view.variables = variables
        view.dialing = dialing.map {
            DialingView(destination: $0.destination, salt: salt, dials: [])
        }
        return view
    }

    var view: AttemptView {
        var view = openedView
        view.state = state
        view.triesLeft = triesLeft
        view.outcome = outcome
        view.counts = counts
        (view.isCompact, view.isErased) = (isCompact, isErased)
        view.fraudReportedAt = fraudReportedAt
        view.disputes = callbacks.indices.compactMap { Dispute(callback: $0, of: self) }
        view.unconfirmedFraudAt = LoneFraudKey.unconfirmed(in: self)
        view.dialing = dialing.map {
            DialingView(destination: $0.destination, salt: salt, dials: $0.dials)
        }
        return view
    }

    private var outcome: Outcome? {
        guard let verdict else { return nil }
        let line = verdict.callback.map { callbacks[$0] }
        var outcome = Outcome(
            state: state,
            index: verdict.moment.index,
            decidedAt: verdict.moment.time,
            channel: line?.channel,
            call: line?.call,
            region: line?.origin.region
        )
        if attemptRules.namesDecidingClient { outcome.client = line?.origin.client }
        outcome.verifiedCall = verifiedCall
        outcome.isFraud = isFraud
        outcome.dialFailure = dialFailure
        outcome.cause = verdict.cause
        return outcome
    }

    /// Everything recorded, in log order.
    var timeline: [TimelineEntry] {
        if isCompact, let verdict { return [compactLine(verdict.moment)] }
        var lines: [TimelineEntry] = []
        lines.reserveCapacity(callbacks.count + 2)
        lines.append(openedLine)
        var deadline = verdict?.callback == nil ? verdict?.moment : nil
        for position in callbacks.indices {
            // Deadlines pass before the entry that shows them passed is carried out.
            if let passed = deadline, passed.index <= callbacks[position].index {
                lines.append(deadlineLine(passed))
                deadline = nil
            }
            lines.append(line(of: position))
        }
        if let deadline { lines.append(deadlineLine(deadline)) }
        addDials(to: &lines)
        addChecks(to: &lines)
        return lines
    }

    private var openedLine: TimelineEntry {
        var line = TimelineEntry(
            index: opened.index,
            at: opened.time,
            what: .opened,
            stateBefore: .open,
            stateAfter: .open
        )
        line.receivedAt = origin.receivedAt
        line.region = origin.region
        line.node = origin.node
        line.client = origin.client
        if attemptRules.explainsOutcomes { line.prompt = wording(lines: 0).prompt }
        line.repeats = openRepeats.count
        line.lastRepeatAt = openRepeats.lastAt
        return line
    }

    /// What is left of a timeline whose retention time is over.
    private func compactLine(_ moment: Moment) -> TimelineEntry {
        TimelineEntry(
            index: moment.index,
            at: moment.time,
            what: .decided,
            stateBefore: .open,
            stateAfter: state
        )
    }

    private func deadlineLine(_ moment: Moment) -> TimelineEntry {
        var line = TimelineEntry(
            index: moment.index,
            at: moment.time,
            what: dialFailure == .notPlaced ? .notPlaced : .deadline,
            stateBefore: .open,
            stateAfter: state
        )
        line.dialFailure = dialFailure
        return line
    }

    private func line(of position: Int) -> TimelineEntry {
        let record = callbacks[position]
        var line = TimelineEntry(
            index: record.index,
            at: record.at,
            what: .callback(record.event),
            stateBefore: state(before: position),
            stateAfter: position == verdict?.callback ? state : state(before: position)
        )
        line.receivedAt = record.origin.receivedAt
        line.occurredAt = record.occurredAt
        line.region = record.origin.region
        line.node = record.origin.node
        line.client = record.origin.client
        line.provider = record.provider
        line.key = record.key
        line.call = record.call
        line.sequence = record.sequence
        line.channel = record.channel
        line.status = record.status(among: callbacks)
        line.claimed = record.outcome
        line.check = record.check
        line.isFollowedBySilence = record.isFollowedBySilence
        if let check = checks.newest(of: record.key) {
            line.checker = flow.definition.checker
            if !check.error.isEmpty { line.checkError = check.error }
        }
        line.hadNoCode =
            attemptRules.explainsMissingCode && flow.definition.kind == .code && !canJudgeDigits
            && record.event == .digits && record.check == nil
        line.answeredBy = record.answeredBy
        line.isTurnedAway = record.reply == .turnedAway && record.disposition != .mismatched
        line.isTransferred = record.reply == .agent && record.disposition != .mismatched
        line.wasReceivedInTime =
            record.check != nil && record.event != .outcome && line.stateBefore == .expired
            && record.origin.receivedAt.milliseconds < expiryDate.milliseconds
        line.disposition = record.disposition
        line.differs = record.differs.names
        if record.disposition != .mismatched { line.answer = answer(toCallback: position).next }
        line.repeats = record.repeats.count
        line.lastRepeatAt = record.repeats.lastAt
        return line
    }

    /// The state in which a callback found the attempt.
    func state(before position: Int) -> AttemptState {
        guard let verdict else { return .open }
        if let deciding = verdict.callback { return position <= deciding ? .open : state }
        return callbacks[position].index < verdict.moment.index ? .open : state
    }
}
