package import Configuration
package import HTTP
package import Providers
import Requests
package import Verification

/// Dials and carriers, as the API shows them.
package enum DialBody {
    private static func object(_ members: (inout JSONText) -> Void) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        members(&json)
        json.endObject()
        return json.bytes
    }

    /// The answer to a request for another call; a repeat gets the same bytes.
    static func asked(_ dial: UInt8, of attempt: AttemptID) -> [UInt8] {
        object {
            $0.member("attempt", attempt.text)
            $0.member("dial", dial)
        }
    }

    /// Adds `dial_to` and `dials` to a dialled attempt; an open's answer has its dial as it was then.
    static func write(_ view: AttemptView, keys: AttemptKeys, to json: inout JSONText) {
        guard let dialing = view.dialing else { return }
        if let callee = view.callee(keys: keys) {
            json.member("dial_to", E164.masked(callee.number))
            if let keys = callee.extension {
                json.member("dial_extension", String(repeating: "*", count: keys.count))
            }
        }
        json.key("dials")
        json.beginArray()
        if dialing.dials.isEmpty {
            json.beginObject()
            json.member("dial", UInt8(1))
            json.member("status", Dial.Status.pending.name)
            json.endObject()
        }
        for dial in dialing.dials {
            json.beginObject()
            write(dial, to: &json)
            if let call = dial.call { json.member("call", call) }
            json.endObject()
        }
        json.endArray()
    }

    static func write(_ dial: Dial, to json: inout JSONText) {
        json.member("dial", dial.number)
        if let carrier = dial.claim?.carrier { json.member("carrier", carrier) }
        json.member("status", dial.status.name)
        if !dial.detail.isEmpty { json.member("detail", dial.detail) }
    }

    /// This node's carriers, each with the cluster's latest results, newest first.
    package static func carriers(
        _ carriers: [CarrierStatus],
        _ machine: borrowing StateMachine,
        more: (inout JSONText) -> Void
    ) -> [UInt8] {
        let (ledger, calendar) = (machine.dialLedger, machine.calendar)
        return object { json in
            json.key("carriers")
            json.beginArray()
            for status in carriers {
                let carrier = status.settings
                json.beginObject()
                json.member("name", carrier.name)
                json.member("provider", carrier.provider)
                json.member("calls_per_second", carrier.callsPerSecond)
                if let isOpen = status.hasOpenBreaker { json.member("failing", isOpen) }
                if status.backlog.dials > 0 {
                    json.member("waiting_dials", status.backlog.dials)
                    json.member("wait_seconds", status.backlog.seconds)
                }
                if status.unreportedCalls > 0 {
                    json.member("unreported_calls", status.unreportedCalls)
                }
                if let dials = status.failingDials {
                    json.member("failed_dials", dials.failed)
                    json.member("recent_dials", dials.recent)
                }
                json.key("results")
                json.beginArray()
                for result in ledger.results.reversed() where result.carrier == carrier.name {
                    json.beginObject()
                    json.member("at", milliseconds: calendar.date(of: result.time).milliseconds)
                    json.member("status", result.status.name)
                    if !result.detail.isEmpty { json.member("detail", result.detail) }
                    json.endObject()
                }
                json.endArray()
                json.endObject()
            }
            json.endArray()
            more(&json)
        }
    }
}

extension AttemptView {
    func callee(keys: AttemptKeys) -> Callee? {
        dialing.flatMap { keys.callee($0.destination, of: attempt, $0.salt) }
    }
}

extension Callee {
    /// For a new open only: an earlier release may have accepted the number, so a node that is behind catches up.
    func checkNumberingPlan() throws(Problem) {
        if let problem = E164.planProblem(in: number) {
            throw .notConfigured(field: "dial.to", problem)
        }
    }
}

extension DialSettings {
    /// Why this node refuses to call somebody, if it does.
    package func problem(with callee: Callee) -> Problem? {
        switch refusal(of: callee) {
        case nil: nil
        case .number:
            .destinationNotAllowed(
                field: "dial.to",
                "the number is not under dialing.allowed_prefixes, or is under blocked_prefixes"
            )
        case .extension:
            .destinationNotAllowed(
                field: "dial.extension",
                "the number is not under dialing.extension_prefixes"
            )
        case .carrier:
            .notConfigured(
                field: "dial.carrier",
                "is not the name of an entry in dialing.carriers that serves the number"
            )
        }
    }
}

extension Problem {
    static func destinationNotAllowed(field: String, _ detail: String) -> Problem {
        var problem = Problem(.destinationNotAllowed, detail)
        (problem.field, problem.doubt) = (field, .configuration)
        return problem
    }

    init(_ reached: DialLimit, endingAt end: LogTime, at time: LogTime) {
        let (count, rule) =
            switch reached {
            case .perNumber(let window):
                (
                    window.count,
                    "dialing.max_calls allows one number \(window.count) calls in \(window.seconds) seconds"
                )
            case .perHour(let count):
                (count, "dialing.max_calls_per_hour allows the cluster \(count) calls an hour")
            case .queue(let carrier, let seconds):
                (
                    seconds,
                    "too many dials wait for the carrier \(carrier), so this one would not start within \(seconds) seconds"
                )
            }
        self.init(
            .dialLimit,
            "\(rule); the next one can be placed at \(RFC3339.string(milliseconds: end.milliseconds))"
        )
        (limit, retryAfter) = (Int(count), end.seconds(after: time))
        if case .perNumber = reached { isLimitOfNumber = true }
    }

    init(_ conflict: DialConflict) {
        let detail =
            switch conflict {
            case .notDialled: "the attempt was opened without dial"
            case .decided: "the attempt is decided"
            case .pending: "an earlier dial is pending"
            case .live: "the call of an earlier dial has not ended"
            case .exhausted: "the attempt takes no further entry from a call; open a new one"
            }
        self.init(.dialConflict, detail)
    }
}
