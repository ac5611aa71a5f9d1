internal import HTTP
package import Verification

/// The body of a timeline: everything recorded for an attempt, in log order.
///
/// `event` is the callback's, or `opened`, or `deadline` for an expiry or a grace time that passed, or
/// `decided` where no more is kept.
/// What an entry does not have is left out.
package enum TimelineBody {
    package static func bytes(
        _ attempt: AttemptID,
        _ entries: [TimelineEntry],
        kind: FlowKind? = nil
    ) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("attempt", attempt.text)
        if let kind { json.member("kind", "\(kind)") }
        json.key("entries")
        json.beginArray()
        for entry in entries { write(entry, to: &json) }
        json.endArray()
        json.endObject()
        return json.bytes
    }

    private static func write(_ entry: TimelineEntry, to json: inout JSONText) {
        json.beginObject()
        json.member("index", entry.index.number)
        json.member("at", milliseconds: entry.at.milliseconds)
        if let time = entry.receivedAt {
            json.member("received_at", milliseconds: time.milliseconds)
        }
        if let time = entry.occurredAt {
            json.member("occurred_at", milliseconds: time.milliseconds)
        }
        if let region = entry.region { json.member("region", region) }
        if let node = entry.node { json.member("node", node) }
        if let client = entry.client { json.member("client", client) }
        if let provider = entry.provider { json.member("provider", provider) }
        if let key = entry.key { json.member("key", key.text) }
        if let call = entry.call { json.member("call", call) }
        json.member("event", name(entry.what))
        if case .dial(let dial) = entry.what { DialBody.write(dial, to: &json) }
        if let failure = entry.dialFailure { json.member("reason", failure.name) }
        if let sequence = entry.sequence { json.member("sequence", sequence) }
        if let channel = entry.channel { json.member("channel", channel) }
        if let status = entry.status { json.member("status", status.name) }
        if let claimed = entry.claimed { json.member("outcome", claimed.name) }
        if let check = entry.check { json.member("code", check.name) }
        if let checker = entry.checker { json.member("checker", checker) }
        if let error = entry.checkError { json.member("detail", error) }
        if entry.hadNoCode {
            json.member("detail", "no code to compare: the attempt was opened without a challenge")
        }
        if let prompt = entry.prompt { json.member("prompt", prompt) }
        if entry.isFollowedBySilence { json.member("silence", true) }
        if entry.check == .fraud { json.member("reason", DigitsCheck.fraud.name) }
        if let answeredBy = entry.answeredBy { json.member("answered_by", answeredBy.name) }
        if entry.isTurnedAway { json.member("turned_away", true) }
        if entry.isTransferred { json.member("transferred", true) }
        if entry.wasReceivedInTime { json.member("received_in_time", true) }
        if let disposition = entry.disposition { json.member("disposition", disposition.name) }
        if !entry.differs.isEmpty {
            json.key("differs")
            json.beginArray()
            for name in entry.differs { json.string(name) }
            json.endArray()
        }
        if var answer = entry.answer {
            // A target's query may hold a session's token, which support staff must not learn.
            if case .redirect(let url) = answer {
                answer = .redirect(url: String(url.prefix { $0 != "?" }))
            }
            json.key("answer")
            AnswerBody.write(answer, proof: nil, to: &json)
        }
        json.member("state_before", entry.stateBefore.name)
        json.member("state_after", entry.stateAfter.name)
        if case .callback = entry.what { json.member("repeats", entry.repeats) }
        if let time = entry.lastRepeatAt {
            json.member("last_repeat_at", milliseconds: time.milliseconds)
        }
        json.endObject()
    }

    private static func name(_ what: TimelineEntry.What) -> String {
        switch what {
        case .opened: "opened"
        case .callback(let kind): kind.name
        case .deadline: "deadline"
        case .decided, .notPlaced: "decided"
        case .dial: "dial"
        case .check: "check"
        }
    }
}
