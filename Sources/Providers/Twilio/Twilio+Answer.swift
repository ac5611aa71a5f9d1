private import Digest
package import HTTP
package import Verification

/// Words a decision in TwiML.
///
/// A pure function of the decision, the flow's definition and the place in a row of polls, so every
/// node gives the same bytes for ever. URLs of our own are relative to the callback's
/// (`…/callbacks/twilio/ATTEMPT`): no origin stands in a document, and a proxy's prefix is kept. From the
/// fixed URL they lead to `/v1/twilio/ATTEMPT`, which the router serves too, so both forms get the same bytes.
extension TwilioProvider {
    /// Silent polls in a row after which a call that is asked for digits is hung up.
    package static let maxSilentPolls: UInt32 = 3
    private static let contentType = "text/xml; charset=utf-8"

    /// Seconds of silence before a call that is held asks again.
    package static let holdSeconds: UInt8 = 2
    /// A waiting caller hears a reminder at least this often.
    private static let reminderSeconds: UInt8 = 30
    /// How long a poll is held, at most.
    private static let heldPollSeconds: UInt8 = 10

    /// The answer to a status callback; Twilio logs an error for level 1's, which has no content type.
    private func acknowledgement(at level: FeatureLevel) -> Response {
        level == .one ? Response(status: 200) : response(TwiML())
    }

    package func acknowledgement(of callback: NormalizedCallback) -> Response? {
        callback.wantsDocument ? nil : acknowledgement(at: callback.level)
    }

    package func response(
        to callback: NormalizedCallback,
        answer: Answer,
        flow: FlowDefinition,
        wasHeld: Bool = false
    ) -> Response {
        guard callback.wantsDocument else { return acknowledgement(at: flow.level) }
        var document = TwiML()
        let poll = callback.pollNumber
        let again = url(answer.attempt, ["poll=\(poll == .max ? poll : poll + 1)"], flow)
        switch answer.next {
        case .none: break
        case .hangup:
            if let prompt = answer.prompt { document.say(flow.speech(prompt)) }
            document.hangup()
        case .redirect(let url): document.redirect(url)
        case .wait(let seconds) where flow.level == .one:
            // Said once, not before each pause.
            if poll == 0 { document.say(flow.speech(.first)) }
            document.pause(seconds: seconds)
            document.redirect(again)
        case .wait(let seconds):
            // The call waits in a held poll, since it could not be told of the outcome during a pause.
            let interval =
                wasHeld ? Self.heldPollSeconds : min(max(seconds, 1), Self.reminderSeconds)
            if poll % UInt32(Self.reminderSeconds / interval) == 0 {
                document.say(flow.speech(answer.prompt ?? .first))
            }
            if callback.event == .poll, !wasHeld { document.pause(seconds: interval) }
            document.redirect(again)
        case .gather(let digits, _, let step):
            document.gather(
                digits: digits,
                timeout: flow.call?.timeoutSeconds,
                takesSymbols: answer.gathersSymbols,
                action: url(answer.attempt, ["step=\(step)"], flow),
                prompt: flow.speech(answer.prompt ?? (step > 1 ? .retry : .first))
            )
            if poll < Self.maxSilentPolls {
                document.redirect(again)
            } else {
                document.hangup()
            }
        }
        return response(document)
    }

    /// A request to wait, and a redirect to the URL that was asked for, at this node or another.
    ///
    /// What the URL said of the request it says again, so that it has the same key: a digits callback the step
    /// and the keyed digest of the digits, since Twilio sends what was keyed in only once; a poll
    /// its place in the row, since a hold is no silence of the caller.
    ///
    /// Digits have no digest without their attempt, so a call whose attempt is unknown will be asked for them again.
    ///
    /// - Returns: nil for a status callback, which wants no document.
    package func hold(
        _ received: NormalizedCallback,
        as callback: Callback?,
        at now: WallTime,
        flow: FlowDefinition,
        movingTo destination: PublicOrigin? = nil
    ) -> Response? {
        guard received.wantsDocument else { return nil }
        var query: [String] = []
        if received.event == .poll || callback == nil && received.sequence != nil {
            query.append("poll=\(received.pollNumber)")
        }
        if let digits = callback?.digits {
            if let step = received.sequence { query.append("step=\(step)") }
            query.append("digest=" + Hex.string(digits))
            if let shape = received.shape { query.append("shape=\(shape.rawValue)") }
        }
        let before = received.hold?.count ?? 0
        let history = HoldHistory(
            count: before + 1,
            since: callback?.origin.receivedAt ?? received.hold?.since ?? now,
            hasUsedFallback: received.isLastResort || received.hold?.hasUsedFallback == true
        )
        query.append("held=" + history.text)
        var document = TwiML()
        if before % 2 == 0 { document.say(flow.speech(.hold)) }
        if destination == nil { document.pause(seconds: Self.holdSeconds) }
        document.redirect(url(callback?.attempt, query, flow, at: destination))
        return response(document)
    }

    package func apology(flow: FlowDefinition) -> Response {
        var document = TwiML()
        document.say(flow.speech(.error))
        document.hangup()
        return response(document)
    }

    private func response(_ document: consuming TwiML) -> Response {
        Response(status: 200, contentType: Self.contentType, body: document.finish())
    }

    /// The attempt's URL, or without one the fixed URL; an attempt ID needs no escaping in a path.
    private func url(
        _ attempt: AttemptID?,
        _ query: [String],
        _ flow: FlowDefinition,
        at origin: PublicOrigin? = nil
    ) -> String {
        let base =
            origin.map { "\($0.text)/v1/callbacks" } ?? (attempt == nil ? "../callbacks" : "..")
        let path = attempt.map { "twilio/\($0.text)" } ?? "twilio"
        let overrides = flow.call?.connectionOverrides ?? ""
        return "\(base)/\(path)?\(query.joined(separator: "&"))"
            + (overrides.isEmpty ? "" : "#\(overrides)")
    }
}
