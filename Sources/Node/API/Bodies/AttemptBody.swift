internal import HTTP
package import Providers
package import Verification

/// The bodies that show an attempt.
package enum AttemptBody {
    /// The answer to `GET`: the attempt as it is.
    ///
    /// Once its retention time is over only what is kept for ever is shown, and `details` is false.
    package static func bytes(_ view: AttemptView, keys: AttemptKeys) -> [UInt8] {
        var json = JSONText()
        write(view, keys: keys, to: &json)
        return json.bytes
    }

    /// One page of a search; `next` is the cursor of the following page.
    static func page(_ views: [AttemptView], next: String?, keys: AttemptKeys) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.key("attempts")
        json.beginArray()
        for view in views { write(view, keys: keys, to: &json) }
        json.endArray()
        json.key("next")
        if let next { json.string(next) } else { json.null() }
        json.endObject()
        return json.bytes
    }

    private static func write(_ view: AttemptView, keys: AttemptKeys, to json: inout JSONText) {
        guard !view.isCompact else { return writeCompact(view, to: &json) }
        json.beginObject()
        json.member("attempt", view.attempt.text)
        json.member("flow", view.flow)
        json.member("subject", view.subject)
        json.member("state", view.state.name)
        json.member("terminal", view.state.isTerminal)
        json.member("opened_at", milliseconds: view.openedAt.milliseconds)
        json.member("expires_at", milliseconds: view.expiresAt.milliseconds)
        json.member("tries_left", view.triesLeft)
        if let language = view.language { json.member("language", language) }
        if !view.variables.isEmpty {
            json.key("variables")
            json.beginObject()
            for variable in view.variables { json.member(variable.name, variable.value) }
            json.endObject()
        }
        DialBody.write(view, keys: keys, to: &json)
        writeResults(of: view, to: &json)
        if !view.disputes.isEmpty { write(view.disputes, to: &json) }
        json.key("counts")
        json.beginObject()
        json.member("callbacks", view.counts.callbacks)
        json.member("repeated", view.counts.repeated)
        json.member("mismatched", view.counts.mismatched)
        json.member("late", view.counts.late)
        json.member("contradicted", view.counts.contradicted)
        json.member("stale", view.counts.stale)
        json.endObject()
        json.endObject()
    }

    private static func write(_ disputes: [Dispute], to json: inout JSONText) {
        json.key("disputes")
        json.beginArray()
        for dispute in disputes {
            json.beginObject()
            json.member("index", dispute.index.number)
            json.member("at", milliseconds: dispute.at.milliseconds)
            json.member("event", dispute.event.name)
            json.member("claimed", dispute.claimed.name)
            if let client = dispute.client { json.member("client", client) }
            json.endObject()
        }
        json.endArray()
    }

    private static func writeCompact(_ view: AttemptView, to json: inout JSONText) {
        json.beginObject()
        json.member("attempt", view.attempt.text)
        json.member("flow", view.flow)
        json.member("state", view.state.name)
        json.member("terminal", true)
        json.member("details", false)
        if view.isErased { json.member("erased", true) }
        writeResults(of: view, to: &json)
        json.endObject()
    }

    private static func writeResults(of view: AttemptView, to json: inout JSONText) {
        if let outcome = view.outcome {
            json.key("outcome")
            write(outcome, to: &json)
        }
        if let time = view.unconfirmedFraudAt {
            json.member("unconfirmed_fraud_at", milliseconds: time.milliseconds)
        }
        if let time = view.fraudReportedAt {
            json.member("fraud_reported_at", milliseconds: time.milliseconds)
        }
    }

    private static func write(_ outcome: Outcome, to json: inout JSONText) {
        json.beginObject()
        json.member("state", outcome.state.name)
        json.member("index", outcome.index.number)
        json.member("decided_at", milliseconds: outcome.decidedAt.milliseconds)
        if outcome.isFraud { json.member("reason", DigitsCheck.fraud.name) }
        if let failure = outcome.dialFailure { json.member("reason", failure.name) }
        if let cause = outcome.cause { json.member("cause", cause.name) }
        if outcome.isAfterRestore { json.member("after_restore", true) }
        if let channel = outcome.channel { json.member("channel", channel) }
        if let call = outcome.call { json.member("call", call) }
        if let client = outcome.client { json.member("client", client) }
        if let region = outcome.region { json.member("region", region) }
        if let call = outcome.verifiedCall { json.member("verified_call", call) }
        json.endObject()
    }

    /// The answer to `PUT`: the attempt as it was when it was opened.
    ///
    /// It holds only what never changes afterwards, so the first open and every later same one get
    /// the same bytes, also when the attempt has been decided in between.
    package static func opened(_ view: AttemptView, query: Substring? = nil, keys: AttemptKeys)
        -> [UInt8]
    {
        var json = JSONText()
        json.beginObject()
        json.member("attempt", view.attempt.text)
        json.member("flow", view.flow)
        json.member("subject", view.subject)
        json.member("state", AttemptState.open.name)
        json.member("terminal", false)
        json.member("opened_at", milliseconds: view.openedAt.milliseconds)
        json.member("expires_at", milliseconds: view.expiresAt.milliseconds)
        json.member("tries_left", view.triesLeft)
        if let language = view.language { json.member("language", language) }
        if let code = view.generatedCode {
            json.key("challenge")
            json.beginObject()
            json.member("digits", keys.digits(of: code, view.attempt))
            json.endObject()
        }
        DialBody.write(view, keys: keys, to: &json)
        json.member("url_token", keys.urlToken(of: view.attempt))
        let warnings = OpenWarnings.of(view, query: query)
        if !warnings.isEmpty {
            json.key("warnings")
            json.beginArray()
            for text in warnings { json.string(text) }
            json.endArray()
        }
        json.endObject()
        return json.bytes
    }
}
