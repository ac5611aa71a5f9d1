private import Digest
package import HTTP
package import Verification

/// Turns decisions into a platform's responses to one request.
///
/// A response is a pure function of the decision, the flow's definition and the place in a row of polls, so every
/// node gives the same bytes for ever. Where the platform allows it, Verdict's URLs are relative to the callback's
/// (`…/callbacks/NAME/ATTEMPT`): no origin stands in a document, and a proxy's prefix is kept. From the
/// fixed URL they lead to `/v1/NAME/ATTEMPT`, which the router serves too, so both forms get the same bytes.
package struct Dialogue {
    /// Silent polls in a row after which a call that is asked for digits is hung up.
    package static let maxSilentPolls: UInt32 = 3
    /// Seconds of silence before a call that is held asks again.
    package static let holdSeconds: UInt8 = 2
    /// A waiting caller hears a reminder at least this often.
    private static let reminderSeconds: UInt8 = 30

    private let provider: any Provider
    private let traits: ProviderTraits
    private let received: NormalizedCallback
    private let flow: FlowDefinition
    private let variables: [Variable]
    /// The variables that the flow declares as money; `nil` if this node's settings lack that definition.
    private let declaredMoney: Set<String>?
    private let keys: AttemptKeys

    /// `flow` and `variables` are the attempt's, or the default flow's if this node does not know the attempt.
    package init(
        _ provider: any Provider,
        _ received: NormalizedCallback,
        flow: FlowDefinition,
        variables: [Variable],
        declaredMoney: Set<String>? = nil,
        keys: AttemptKeys
    ) {
        self.provider = provider
        traits = provider.traits
        self.received = received
        self.flow = flow
        self.variables = variables
        self.declaredMoney = declaredMoney
        self.keys = keys
    }

    /// Renders a decision; `wasHeld` says that a poll has waited at this node, so the call need not pause.
    package func response(to answer: Answer, wasHeld: Bool = false) -> Response {
        guard received.wantsDocument else {
            return interruptsMachine(answer)
                ? provider.render(CallScript([.hangup], call: received.call))
                : provider.render(CallScript())
        }
        // After a fallback or a hold, the call may have left the first delivery's node for good reason.
        let hasMoved = received.isLastResort || received.hold != nil
        // If the first delivery's node knew no fallback, a retry must not add this node's.
        let origins =
            hasMoved ? received.origins : answer.publicOrigin ?? received.publicOrigin?.text
        let links = Links(attempt: answer.attempt, origins: origins)
        let poll = received.pollNumber
        var again: CallScript.Verb { .next(url(links, [("poll", nextPoll)])) }
        var verbs: [CallScript.Verb] = []
        switch answer.next {
        case .none: break
        case .hangup:
            verbs =
                ((answer.prompt ?? closingPrompt(answer.state)).map { say($0) } ?? []) + [.hangup]
        case .redirect(let url):
            verbs = answer.prompt.map { say($0) + [.leave(url)] } ?? [.leave(url)]
        case .wait(let seconds):
            // The call waits in a held poll, since it could not be told of the outcome during a pause.
            let interval =
                wasHeld ? traits.maxHoldSeconds : min(max(seconds, 1), Self.reminderSeconds)
            if poll % UInt32(Self.reminderSeconds / interval) == 0 {
                verbs = say(answer.prompt ?? .first)
            }
            if received.event == .poll, !wasHeld { verbs.append(.pause(seconds: interval)) }
            verbs.append(again)
        case .gather
        where answer.offersAgent && poll >= Self.maxSilentPolls && received.event != .agent:
            // A poll is only a read, and the transfer has to be in the timeline.
            verbs = [.next(url(links, [(StepQuery.agent, "1")]))]
        case .gather where poll > Self.maxSilentPolls:
            verbs = say(.goodbye) + [.hangup]
        case .gather(let length, _, let step):
            guard let asking = ask(for: length, at: step, answer, links) else { return apology() }
            verbs = asking + [again]
        }
        let result =
            switch answer.prompt {
            case .otherCall, .handled, .lateFraud: "turned_away"
            case .error: "error"
            case .agent: "agent"
            default: answer.state.name
            }
        if let pause = pause(before: answer) { verbs.insert(pause, at: 0) }
        if let keys = keyExtension(answer) { verbs.insert(keys, at: 0) }
        return render(
            verbs,
            links,
            result: result,
            isFraud: answer.isFraud || answer.acknowledgesFraud
        )
    }

    private var nextPoll: String { "\(min(received.pollNumber, .max - 1) + 1)" }

    /// The prompts and the gather of one step; `nil` if the platform cannot collect so many digits.
    private func ask(for length: UInt8, at step: UInt32, _ answer: Answer, _ links: Links)
        -> [CallScript.Verb]?
    {
        if answer.prompt == .keyedCode { return [askAfterKeyedCode(length, at: step, links)] }
        let drawn = keys.drawnDigits(in: answer, of: flow)
        let digits = flow.kind == .speak && drawn == nil ? 1 : length
        guard digits <= traits.maxDigits else { return nil }
        let code = answer.spokenCode.map { keys.digits(of: $0, answer.attempt) }
        let prompt = speech(answer.prompt ?? (step > 1 ? .retry : .first), code: code, drawn: drawn)
        var gather = CallScript.Gather(
            digits: digits,
            minDigits: answer.minDigits,
            timeout: flow.call?.timeoutSeconds,
            takesSymbols: answer.gathersSymbols,
            singleKeys: [flow.agentKey, digits > 1 || flow.fraudKey == "*" ? flow.fraudKey : nil]
                .compactMap(\.self),
            prompt: prompt,
            action: url(links, gatherQuery(step: step))
        )
        guard flow.needsPromptBeforeKey else { return [.gather(gather)] }
        var verbs = code.map { readOut($0, as: prompt) } ?? [.say(prompt)]
        // The request is heard before every entry.
        if flow.hasFullPrompt, prompt != speech(.first) { verbs += say(.first) }
        let instructions: Prompt = code != nil ? .replay : .entry
        gather.prompt =
            flow.speech(instructions).text.isEmpty ? nil : speech(instructions, drawn: drawn)
        return verbs + [.gather(gather)]
    }

    /// Takes a whole code, so that a person who keys it again does not confirm its fraud digit.
    private func askAfterKeyedCode(_ length: UInt8, at step: UInt32, _ links: Links)
        -> CallScript.Verb
    {
        .gather(
            CallScript.Gather(
                digits: min(max(length, 2), traits.maxDigits),
                minDigits: 1,
                timeout: flow.call?.timeoutSeconds,
                takesSymbols: false,
                singleKeys: [flow.agentKey].compactMap(\.self),
                prompt: speech(.keyedCode),
                action: url(links, gatherQuery(step: step))
            )
        )
    }

    private func gatherQuery(step: UInt32) -> [(String, String)] {
        var query = [("step", "\(step)")]
        // The count of silences, so that an empty or unreadable entry cannot reset it.
        if traits.postsSilence || received.pollNumber > 0 {
            query.append(("silent", nextPoll))
        }
        if flow.checker != nil {
            query.append((StepQuery.pin, flow.fraudKey.map(StepQuery.pinMark) ?? "1"))
        }
        return query
    }

    private func pause(before answer: Answer) -> CallScript.Verb? {
        switch (received.event, answer.prompt) {
        // Networks lose the first audio after the answer, and with it the start of an amount.
        case (.answered, .first) where !variables.isEmpty && flow.speech(.first).text.contains("{"):
            let hasGreeting = !flow.speech(.first).text.prefix(15).contains("{")
            return .pause(seconds: hasGreeting ? 1 : 2)
        case (.answered, .first) where answer.followsPickup: return .pause(seconds: 2)
        // An entry of full length has ended at once, and its caller may still be typing.
        case (.digits, .incomplete):
            guard case .gather(let length, _, _) = answer.next, !flow.needsPromptBeforeKey,
                received.shape?.length ?? 0 >= length
            else { return nil }
            return .pause(seconds: 2)
        // A doubled key leaves one over, which would silence the prompt and shift the next entry.
        case (.digits, .retry), (.digits, .unchecked):
            guard case .gather = answer.next, !flow.needsPromptBeforeKey else { return nil }
            return .pause(seconds: 2)
        default: return nil
        }
    }

    /// Whether the result of machine detection ends the call; other verbs would restart its prompt.
    private func interruptsMachine(_ answer: Answer) -> Bool {
        guard traits.detectionInterrupts,
            case .hangup = answer.next
        else { return false }
        return received.answeredBy == .machine && flow.call?.hangsUpOnMachine == true
    }

    private func keyExtension(_ answer: Answer) -> CallScript.Verb? {
        guard traits.keysExtensionByVerb, let dialing = answer.switchboard,
            let digits = keys.callee(dialing.destination, of: answer.attempt, dialing.salt)?
                .extension
        else { return nil }
        return .sendDigits(digits.replacing(",", with: "ww"))
    }

    /// Tells the next node how a held entry ended, which decides whether a lone fraud digit reports.
    ///
    /// Several fraud keys report unless the call moves to a node that can ask the caller again.
    private func terminatorMark(of callback: Callback?, isMoving: Bool) -> String? {
        // A node that does not know the attempt has a stand-in for its flow, so any single key may be the fraud key.
        guard flow.fraudKey != nil || received.shape?.length == 1 else { return nil }
        return switch received.terminator {
        case .given: StepQuery.pound
        case .missing: isMoving || callback?.repeatsFraudKey != true ? StepQuery.timeout : nil
        case .unknown: nil
        }
    }

    /// Tells a call to wait and send the request again, with the same key and meaning.
    ///
    /// What the URL said of the request it says again: a digits callback the step and the keyed digest of the digits,
    /// since a platform sends what was keyed in only once; a poll its place in the row, since a hold is no silence of
    /// the caller. Digits have no digest without their attempt, and a PIN has none at all, so such a call will be
    /// asked again.
    ///
    /// - Parameters:
    ///   - callback: the request with its digits' digest and its time of receipt; nil if this node cannot tell
    ///     the call's attempt.
    ///   - now: the time of receipt, for want of a callback.
    ///   - destination: the node that the call asks next; `nil` for this one.
    /// - Returns: nil for a request that wants no document, or is not known to be authentic.
    package func hold(
        as callback: Callback?,
        at now: WallTime,
        movingTo destination: PublicOrigin? = nil
    ) -> Response? {
        guard received.wantsDocument, received.isAuthentic else { return nil }
        var query: [(String, String)] = []
        let lacksDigits = callback.map { $0.event == .digits && $0.digits == nil }
        if received.event == .poll || lacksDigits ?? (received.sequence != nil) {
            query.append(("poll", "\(received.pollNumber)"))
        }
        if received.event == .agent { query.append((StepQuery.agent, "1")) }
        if let digits = callback?.digits {
            if let step = received.sequence { query.append(("step", "\(step)")) }
            query.append(("digest", Hex.string(digits)))
            if let shape = received.shape { query.append(("shape", "\(shape.rawValue)")) }
            if let mark = terminatorMark(of: callback, isMoving: destination != nil) {
                query.append((mark, "1"))
            }
            if callback?.repeatsFraudKey == true { query.append((StepQuery.fraudKeys, "1")) }
        }
        // Without the attempt, one of its own URLs cannot be told from a target.
        if callback != nil, let hash = received.failedURLHash {
            query.append((StepQuery.failed, hash))
        }
        let before = received.hold?.count ?? 0
        let history = HoldHistory(
            count: before + 1,
            since: callback?.origin.receivedAt ?? received.hold?.since ?? now,
            hasUsedFallback: received.isLastResort || received.hold?.hasUsedFallback == true
        )
        query.append(("held", history.text))
        // The request may not have been recorded, and only this says that Verdict placed the call.
        if let dial = received.dial, let attempt = callback?.attempt {
            query.append((StepQuery.dial, keys.dialMark(dial, of: attempt)))
        }
        let links = Links(
            attempt: callback?.attempt,
            origins: received.origins(at: destination ?? received.publicOrigin)
        )
        var verbs = before % 2 == 0 ? say(.hold) : []
        if destination == nil { verbs.append(.pause(seconds: Self.holdSeconds)) }
        return render(verbs + [.next(url(links, query))], links, result: AttemptState.open.name)
    }

    /// Tells the caller that the call cannot go on, and ends it.
    package func apology() -> Response { render(say(.error) + [.hangup], Links(), result: "error") }

    private func render(
        _ verbs: [CallScript.Verb],
        _ links: Links,
        result: String,
        isFraud: Bool = false
    ) -> Response {
        var script = CallScript(
            verbs: verbs,
            call: received.call,
            attempt: links.attempt,
            result: result,
            isFraud: isFraud
        )
        switch traits.authentication {
        case .signedURL: break
        case .credentialsAndToken: script.password = keys.password(of: links.attempt)
        case .tokenOnly: script.statusURL = url(links, [])
        }
        let call = flow.call
        script.inheritsLanguage = call?.inheritsLanguage == true
        script.speechLabel = call?.speechLabel ?? ""
        script.fallbackURLs = links.fallbackURLs(of: verbs)
        var response = provider.render(script)
        // Documents have no place for a recording's words, which tools that play a call want to show.
        for speech in verbs.compactMap(\.speech) where !speech.audio.isEmpty {
            response.headers.append(
                "Verdict-Recording",
                "\(speech.audio) \(PercentEncoding.encode(speech.text.utf8))"
            )
        }
        if provider.name == AsteriskProvider.name, !variables.isEmpty {
            response.headers.append(AsteriskProvider.variablesHeader, "true")
            response.headers.append(
                AmountsHeader.name,
                AmountsHeader.value(for: variables, declaredMoney: declaredMoney, in: flow.language)
            )
        }
        return response
    }

    // MARK: Prompts

    private func say(_ prompt: Prompt) -> [CallScript.Verb] {
        let speech = speech(prompt)
        return speech.text.isEmpty ? [] : [.say(speech)]
    }

    /// What a call hears whose outcome has no target; older levels have no such words.
    private func closingPrompt(_ state: AttemptState) -> Prompt? {
        switch state {
        case .open: nil
        case .verified: .verified
        case .rejected: .rejected
        case .abandoned, .unreachable, .expired, .cancelled: .expired
        }
    }

    /// Puts a pause between the digits, since voices differ in what they make of commas.
    private func readOut(_ code: String, as prompt: Speech) -> [CallScript.Verb] {
        var parts = flow.wordsAroundCode(variables: variables)[...]
        var (verbs, speech) = ([CallScript.Verb](), prompt)
        speech.text = parts.popFirst() ?? ""
        for part in parts {
            for digit in code.dropLast() {
                speech.text += "\(digit),"
                verbs += [.say(speech), .pause(seconds: 1)]
                speech.text = ""
            }
            speech.text += "\(code.suffix(1))\(part)"
        }
        return verbs + [.say(speech)]
    }

    private func speech(_ prompt: Prompt, code: String? = nil, drawn: String? = nil) -> Speech {
        var speech = flow.speech(prompt)
        guard let call = flow.call else { return speech }
        if speech.language == flow.language,
            let voice = call.voices.first(where: { $0.name == provider.name })
        {
            speech.voice = voice.value
        }
        // Commas make a voice read single digits, with a pause after each.
        func spelled(_ digits: String?) -> String? {
            digits?.map(String.init).joined(separator: ", ")
        }
        speech.text = flow.words(
            prompt,
            variables: variables,
            code: spelled(code),
            drawn: spelled(drawn)
        )
        let choice = speech.voiceChoice(on: provider.name, in: flow)
        (speech.language, speech.voice) = (choice.language, choice.voice)
        return speech
    }

    // MARK: URLs

    /// An attempt ID needs no escaping in a path.
    private func url(_ links: Links, _ step: [(String, String)]) -> String {
        var query = step
        if traits.authentication == .tokenOnly
            || traits.mayOmitCallID
        {
            query.append((StepQuery.call, received.call))
        }
        if traits.authentication != .signedURL {
            let signed = StepQuery.signedText(Form(pairs: query))
            query.append(
                (
                    StepQuery.token,
                    keys.stepToken(
                        of: links.attempt,
                        call: received.call,
                        on: provider.name,
                        query: signed
                    )
                )
            )
        }
        let path = links.attempt.map { "\(provider.name)/\($0.text)" } ?? provider.name
        let pairs = query.map {
            "\($0)=\($0 == StepQuery.call ? PercentEncoding.encode($1.utf8) : $1)"
        }
        let overrides = traits.takesConnectionOverrides ? flow.call?.connectionOverrides ?? "" : ""
        return "\(links.base)/\(path)?\(pairs.joined(separator: "&"))"
            + (overrides.isEmpty ? "" : "#\(overrides)")
    }
}

/// Where a document's URLs lead: without an attempt to the fixed URL, and without an origin to the same node.
private struct Links {
    let attempt: AttemptID?
    private let origin: String?
    private let fallbackOrigin: String?

    /// `origins` is in the form of `Callback.publicOrigin`.
    init(attempt: AttemptID? = nil, origins: String? = nil) {
        let parts = origins?.split(separator: " ", omittingEmptySubsequences: false) ?? []
        func part(_ at: Int) -> String? {
            at < parts.count && !parts[at].isEmpty ? String(parts[at]) : nil
        }
        (self.attempt, origin, fallbackOrigin) = (attempt, part(0), part(1))
    }

    /// What comes before the platform's name.
    var base: String {
        origin.map { "\($0)/v1/callbacks" } ?? (attempt == nil ? "../callbacks" : "..")
    }

    func fallbackURLs(of verbs: [CallScript.Verb]) -> [String: String] {
        guard let fallbackOrigin else { return [:] }
        var urls: [String: String] = [:]
        for url in verbs.compactMap(\.ownURL) {
            urls[url] = "\(fallbackOrigin)/v1/callbacks\(url.dropFirst(base.count))&fallback=1"
        }
        return urls
    }
}

extension CallScript.Verb {
    fileprivate var speech: Speech? {
        switch self {
        case .say(let speech): speech
        case .gather(let gather): gather.prompt
        default: nil
        }
    }

    fileprivate var ownURL: String? {
        switch self {
        case .next(let url): url
        case .gather(let gather): gather.action
        default: nil
        }
    }
}

extension Provider {
    /// The response to a callback that needs no next step, whatever becomes of it; nil for one that does.
    package func acknowledgement(of callback: NormalizedCallback) -> Response? {
        callback.wantsDocument ? nil : render(CallScript())
    }

}
