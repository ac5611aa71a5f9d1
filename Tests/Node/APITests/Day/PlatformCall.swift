@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// One call as Twilio plays it: it follows documents and its fallback URL, and repeats and delays requests.
final class PlatformCall: DayCall {
    private static let repeatPercent = 15
    private static let gatherTimeoutSeconds = 10.0

    var mayHaveLostEntry: Bool { wasMoved || wasEntryHeldByRebuild }
    private(set) var hasLostBothNodes = false
    private(set) var hasReachedTarget = false
    private(set) var endedAt: Double?
    private(set) var acknowledgedEntries = 0
    private(set) var isEntryHeld = false
    private(set) var transcript: [String] = []
    private unowned let day: Day
    private let attempt, id: String
    private let fallbackURL, statusURL: String
    private let react: (_ document: String) throws -> Reaction
    private var node = 0
    private var wasMoved = false
    private var wasEntryHeldByRebuild = false

    /// `react` is the person, who hears a document that gathers keys.
    init(
        _ day: Day,
        attempt: String,
        id: String,
        fallbackURL: String,
        statusURL: String,
        react: @escaping (String) throws -> Reaction
    ) {
        self.day = day
        self.attempt = attempt
        self.id = id
        self.fallbackURL = fallbackURL
        self.statusURL = statusURL
        self.react = react
    }

    func answer(at url: String) throws {
        node = destination(of: url)
        try request(url)
    }

    /// Status callbacks come in any order, and some a minute late.
    func report(status: String, sequence: Int) {
        let fields = [
            "CallStatus": status, "CallbackSource": "call-progress-events",
            "SequenceNumber": "\(sequence)",
        ]
        day.agenda.after(day.seconds(0...day.pick([1, 1, 60]))) { [unowned self] in
            try post(statusURL, fields, to: destination(of: statusURL)) { [unowned self] response in
                // A status callback has no fallback URL, and the warning of its loss describes the last hour.
                // One that a cut-off node has queued is missed too, and a node with a full disk cannot even queue it.
                let lacksRoom = day.world.storage.hasFullDisk && response?.status != 200
                if response == nil || lacksRoom
                    || response?.headers.first("verdict-pending") == "intake"
                {
                    day.findings.allowForAnHour("calls_unreported")
                }
            }
        }
    }

    private func request(_ url: String, _ fields: [String: String] = [:]) throws {
        if destination(of: url) != node { wasMoved = true }
        node = destination(of: url)
        transcript.append(
            "\(day.time) node \(node) \(Phone.query(of: url)) \(fields["Digits"] ?? "")"
        )
        try post(url, fields, to: node) { [unowned self] response in
            transcript.append("\(day.time) \(response?.text ?? "no response")")
            if response == nil, wasMoved, destination(of: fallbackURL) == node {
                hasLostBothNodes = true
            }
            guard let response, response.status == 200 else {
                return try fallBack(from: url, fields)
            }
            if fields["Digits"] != nil { acknowledgedEntries += 1 }
            isEntryHeld = response.isHold && url.contains("step=")
            if isEntryHeld, day.admin.maintenance.isRebuilding(node) {
                wasEntryHeldByRebuild = true
            }
            if response.isHold, let target = response.redirect.map(destination) {
                day.expect(
                    !day.world.hasSeenDeath(of: target, from: node),
                    .noMoveToDeadNode,
                    "\(attempt) at node \(node): \(response.text)"
                )
            }
            repeatLater(url, fields, first: response)
            try run(response)
        }
    }

    private func fallBack(from url: String, _ fields: [String: String]) throws {
        guard fields["ErrorUrl"] == nil else { return end() }
        var fields = fields
        fields["ErrorCode"] = "11200"
        fields["ErrorUrl"] =
            try day.cluster.member(node).public + "/v1/callbacks/twilio/\(attempt)"
            + Phone.query(of: url)
        try request(fallbackURL, fields)
    }

    private func run(_ document: Response) throws {
        let text = document.text
        let pause = text.part(after: "<Pause length=\"", before: "\"").flatMap(Double.init) ?? 0
        let speech = text.contains("<Say") ? day.seconds(1...5) : 0
        let action = text.part(after: "action=\"", before: "\"")
        day.agenda.after(pause + speech) { [unowned self] in
            guard let action else { return try leave(document) }
            switch try react(text) {
            case .keys(let digits, let pound):
                try request(action, ["Digits": digits, "FinishedOnKey": pound ? "#" : ""])
            case .silence:
                day.agenda.after(Self.gatherTimeoutSeconds) { [unowned self] in try leave(document)
                }
            case .hangUp: end()
            }
        }
    }

    private func leave(_ document: Response) throws {
        hasReachedTarget = document.passes
        guard let url = document.redirect, !hasReachedTarget else { return end() }
        try request(url)
    }

    private func end() {
        endedAt = day.agenda.now
        report(status: "completed", sequence: 3)
    }

    /// Only a response with a disposition is recorded; a hold or a poll has none.
    private func repeatLater(_ url: String, _ fields: [String: String], first: Response) {
        guard first.disposition != nil, day.chance(percent: Self.repeatPercent) else { return }
        day.agenda.after(day.seconds(0...40)) { [unowned self] in
            try post(url, fields, to: day.pick(day.cluster.numbers)) { [unowned self] response in
                guard let response, !day.mayRetry(after: response), !response.isHold else { return }
                day.expect(
                    response.body == first.body,
                    .sameBytes,
                    "\(attempt) \(url): \(first.text), then \(response.text)"
                )
            }
        }
    }

    private func post(
        _ url: String,
        _ fields: [String: String],
        to node: Int,
        resume: @escaping (Response?) throws -> Void
    ) throws {
        let phone = Phone(day.cluster, attempt, call: id, at: node)
        try day.agenda.send(phone.request(Phone.query(of: url), fields), to: node, resume: resume)
    }

    private func destination(of url: String) -> Int {
        day.cluster.document.nodes.first { url.hasPrefix($0.public + "/") }?.node ?? node
    }
}
