package import Client
import HTTP

private let noCallback = "no valid callback followed the dial; run verdict carrier test"

extension Attempt {
    var table: String { table(showsState: true) }

    func table(showsState: Bool) -> String {
        var rows: [(String, String?)] = [
            ("attempt", attempt), ("state", state), ("flow", flow), ("subject", subject),
            ("opened", opened_at), ("expires", expires_at),
            ("tries left", tries_left.map(String.init)), ("language", language),
            ("code", challenge?.digits), ("URL token", url_token),
        ]
        rows += (variables ?? [:]).sorted { $0.key < $1.key }.map { ("{\($0.key)}", $0.value) }
        rows += [("number", dial_to), ("extension", dial_extension)]
        rows += (dials ?? []).map { ("dial", $0.summary) }
        if let outcome {
            let origin = [outcome.channel, outcome.call].compactMap { $0 }
            rows.append(("decided", "\(outcome.decided_at) by entry \(outcome.index)"))
            rows.append(
                ("reason", outcome.reason.map { $0 == "no_callback" ? "\($0): \(noCallback)" : $0 })
            )
            rows.append(("cause", outcome.cause))
            if outcome.after_restore == true { rows.append(RestoreText.mark) }
            if !origin.isEmpty { rows.append(("from", origin.joined(separator: ", "))) }
            rows.append(("sent by", outcome.client))
            rows.append(("received in", outcome.region))
            rows.append(("verified call", outcome.verified_call))
        }
        rows += [
            ("fraud reported", fraud_reported_at), ("unconfirmed fraud", unconfirmed_fraud_at),
        ]
        rows += (disputes ?? []).map { ("disputed", $0.summary) }
        rows += (warnings ?? []).map { ("warning", $0) }
        if erased == true { rows.append(("details", "erased")) }
        if let counts {
            rows.append(
                (
                    "callbacks",
                    "\(counts.callbacks): \(counts.repeated) repeated, "
                        + "\(counts.mismatched) mismatched, \(counts.late) late, "
                        + "\(counts.contradicted) contradicted, \(counts.stale) stale"
                )
            )
        }
        if !showsState { rows.removeAll { ["state", "tries left"].contains($0.0) } }
        let width = rows.filter { $0.1 != nil }.map(\.0.count).max() ?? 0
        return rows.compactMap { label, value in
            value.map { "\(label.padded(to: width))  \($0)" }
        }.joined(separator: "\n")
    }
}

extension Attempt.Dispute {
    var summary: String { "\(client ?? "a sender") claimed \(claimed) at \(at) (entry \(index))" }
}

extension Attempt.Dial {
    var summary: String {
        let parts = [status, carrier.map { "carrier \($0)" }, call.map { "call \($0)" }, detail]
        return "\(dial): " + parts.compactMap(\.self).joined(separator: ", ")
    }
}

extension Timeline {
    /// Where the flow's entries are not all codes, what they are called instead.
    private var wording: [String: String] {
        switch kind {
        case "approve" where !entries.contains { $0.answer?.digits ?? 1 > 1 }: Entry.keys
        case "approve": Entry.digits.merging(["right": "approval digits"]) { $1 }
        case "speak": Entry.digits
        default: [:]
        }
    }

    package var table: String {
        let wording = wording
        let hasClients = entries.contains { $0.client != nil }
        let decision = entries.first { $0.state_before == "open" && $0.state_after != "open" }
        let rows = entries.map { entry -> [String] in
            let before = entry.state_before ?? "-"
            let after = entry.state_after ?? "-"
            return [
                "\(entry.index)", entry.time,
                entry.node.map { "\($0) \(entry.region ?? "")" } ?? entry.region ?? "-",
                entry.provider ?? "-", entry.call ?? "-", entry.event ?? "-",
                entry.disposition ?? "-", before == after ? after : "\(before) → \(after)",
                entry.repeats.map { $0 == 0 ? "" : "\($0)" } ?? "",
            ] + (hasClients ? [entry.client ?? "-"] : [])
                + [entry.notes(in: wording, after: decision)]
        }
        let hasNotes = rows.contains { $0.last != "" }
        return Terminal.table(
            [
                "index", "at", "node", "provider", "call", "event", "disposition", "state",
                "repeats",
            ] + (hasClients ? ["client"] : []) + [hasNotes ? "notes" : ""],
            rows,
            right: [0, 8]
        )
    }
}

extension Timeline.Entry {
    private static let entries = [
        "locked": "subject locked", "key_press": "asked for the code", "fraud": "reported fraud",
        "ignored": "key ignored", "agent_key": "asked for an agent",
        "unchecked": "not checked",
    ]

    /// An `approve` flow has keys where the others have a code.
    fileprivate static let keys = [
        "right": "approval key", "wrong": "wrong key", "duplicate": "same wrong key",
        "incomplete": "not a valid key",
    ]

    /// A timeline does not tell wrong drawn digits from a wrong code.
    fileprivate static let digits = [
        "wrong": "wrong digits", "duplicate": "same wrong digits",
        "incomplete": "incomplete digits",
    ]

    fileprivate func notes(in wording: [String: String], after decision: Self?) -> String {
        [
            asDial.map { "dial \($0.summary)" },
            reason == "not_placed" ? "no call was placed" : nil,
            reason == "no_callback" ? noCallback : nil,
            code.map { wording[$0] ?? Self.entries[$0] ?? "\($0) code" },
            checker.map { event == "check" ? "asked checker \($0)" : "checker \($0)" },
            asDial == nil ? detail : nil,
            silence == true ? "then no key arrived" : nil,
            transferred == true ? "transferred to an agent" : nil,
            answered_by.map { "answered by \($0)" },
            turned_away == true ? "turned away" : nil,
            received_in_time == true ? "received before the expiry" : nil,
            decision.flatMap(delay).map { "\($0) after the outcome" },
        ].compactMap(\.self).joined(separator: ", ")
    }

    /// How long after the deciding entry this one was committed, if it came later in the log.
    private func delay(after decision: Self) -> String? {
        guard index > decision.index, let decided = RFC3339.parse(decision.at),
            let logged = RFC3339.parse(at)
        else { return nil }
        let seconds = (logged - min(logged, decided)) / 1000
        return switch seconds {
        case 0: "under 1 s"
        case ..<120: "\(seconds) s"
        case ..<7200: "\(seconds / 60) min"
        default: "\(seconds / 3600) h"
        }
    }

    /// The entry's time in the log, with the time of receipt where that is another by more than a commit
    /// takes: a callback that waited in an intake, or a clock that is wrong.
    fileprivate var time: String {
        guard let received_at, let receipt = RFC3339.parse(received_at),
            let logged = RFC3339.parse(at),
            max(receipt, logged) - min(receipt, logged) > 1000
        else { return at }
        return "\(at), received \(received_at)"
    }
}
