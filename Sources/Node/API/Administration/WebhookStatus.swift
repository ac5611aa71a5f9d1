package import Configuration
internal import HTTP
internal import Raft
package import Replica
internal import Requests
package import Verification

/// What the API and the metrics show of an endpoint's committed state.
package struct WebhookStatus: Sendable {
    package let settings: WebhookSettings
    /// Nil until a leader has registered the endpoint.
    package let state: WebhookState?
    private let feedCount: UInt64
    private let calendar: ClusterCalendar
    /// The end of a pause that the receiver has asked for, while it lasts.
    var pausedUntil: WallTime?

    package init(_ settings: WebhookSettings, _ replica: borrowing ReplicaNode, at clocks: Clocks) {
        self.settings = settings
        state = replica.machine.webhook(settings.stateName)
        feedCount = replica.machine.feed(settings.stream).count
        calendar = replica.machine.calendar
        pausedUntil = (state?.lastFailure?.pausedUntil).flatMap {
            clocks.log.milliseconds < $0.milliseconds ? $0 : nil
        }
    }

    /// Items at or beyond the cursor.
    package var lag: UInt64 { feedCount - min(state?.cursor ?? feedCount, feedCount) }

    /// The dispatcher counts in log time.
    private func date(of time: WallTime) -> UInt64 {
        calendar.date(of: LogTime(milliseconds: time.milliseconds)).milliseconds
    }

    func write(into json: inout JSONText) {
        let cursor = state?.cursor ?? feedCount
        json.beginObject()
        json.member("name", settings.name)
        json.member("destination", settings.origin.description)
        json.member("stream", settings.stream.rawValue)
        json.member("registered", state != nil)
        json.member("paused", state?.isPaused ?? false)
        if let until = pausedUntil {
            json.member("paused_until", milliseconds: date(of: until))
        } else {
            json.key("paused_until")
            json.null()
        }
        json.member("cursor", cursor)
        json.member("lag", lag)
        json.key("oldest_undelivered")
        let pending = [state?.retries.first?.sequence, lag > 0 ? cursor : nil].compactMap { $0 }
        if let oldest = pending.min() { json.integer(oldest) } else { json.null() }
        json.member("retries", state?.retries.count ?? 0)
        json.member("dead_letters", state?.deadLetters.count ?? 0)
        json.key("dead_letter_sequences")
        json.beginArray()
        for sequence in state?.deadLetters ?? [] { json.integer(sequence) }
        json.endArray()
        json.key("retry_sequences")
        json.beginArray()
        for retry in state?.retries ?? [] { json.integer(retry.sequence) }
        json.endArray()
        json.key("states")
        json.beginArray()
        for sent in AttemptState.allCases where sent.isTerminal && settings.states.contains(sent) {
            json.string(sent.name)
        }
        json.endArray()
        if let flows = settings.flows.names {
            json.key("flows")
            json.beginArray()
            for flow in flows.sorted() { json.string(flow) }
            json.endArray()
        }
        json.member("skipped", state?.skipped ?? 0)
        if let failure = state?.lastFailure {
            json.member("last_error", failure.reason)
            json.member("last_error_at", milliseconds: date(of: failure.at))
        } else {
            for name in ["last_error", "last_error_at"] {
                json.key(name)
                json.null()
            }
        }
        json.endObject()
    }
}
