@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// One call at a team's own IVR, which reports to its region's node through the JSON API, and else to the next one.
final class IVRCall: DayCall {
    private struct Answer: Decodable {
        struct Next: Decodable {
            let action: String
            let step, seconds: Int?
            let drawn_digits: String?
        }
        let next: Next?
        let call_verified: Bool?
    }

    static let draw = "a call comes through a team's own IVR"
    private static let repeatPercent = 15
    private static let gatherTimeoutSeconds = 10.0
    private static let waitingPromptSeconds = 2.0
    private static let patienceSeconds = 30.0

    /// The IVR sends an entry again, so the person never has to.
    let mayHaveLostEntry = false
    let hasLostBothNodes = false
    private(set) var hasReachedTarget = false
    private(set) var endedAt: Double?
    private(set) var acknowledgedEntries = 0
    private(set) var isEntryHeld = false
    private(set) var transcript: [String] = []
    private unowned let day: Day
    private let attempt, id: String
    private let nodes: [Int]
    private let react: (_ prompt: String) throws -> Reaction

    /// `react` is the person, who hears a prompt that gathers keys.
    init(_ day: Day, attempt: String, id: String, react: @escaping (String) throws -> Reaction) {
        self.day = day
        self.attempt = attempt
        self.id = id
        self.react = react
        nodes = Array(day.shuffled(day.cluster.numbers).prefix(2))
        day.count(Self.draw)
    }

    func answer() throws { try report(#""event":"answered","sequence":1"#) }

    private func report(_ members: String, patience: Double = patienceSeconds) throws {
        try send(members, until: day.agenda.now + patience) { [unowned self] response in
            guard let response, response.status == 200 else { return try end() }
            if isEntryHeld { acknowledgedEntries += 1 }
            isEntryHeld = false
            try follow(day.cluster.decode(response))
        }
    }

    private func follow(_ answer: Answer) throws {
        let poll = #""event":"poll""#
        switch answer.next?.action {
        case "gather":
            day.agenda.after(day.seconds(1...5)) { [unowned self] in
                let drawn = (answer.next?.drawn_digits ?? "").map(String.init)
                switch try react(drawn.joined(separator: " ")) {
                case .keys(let digits, let pound):
                    try enter(digits + (pound ? "#" : ""), step: answer.next?.step ?? 0)
                case .silence:
                    day.agenda.after(Self.gatherTimeoutSeconds) { [unowned self] in try report(poll)
                    }
                case .hangUp: try end()
                }
            }
        case "wait":
            day.agenda.after(Double(answer.next?.seconds ?? 1)) { [unowned self] in
                try report(poll, patience: DayFlow.expirySeconds)
            }
        default:
            hasReachedTarget = answer.call_verified == true
            try end()
        }
    }

    /// Queued digits can still verify the attempt, so the caller waits until it must have expired.
    private func enter(_ digits: String, step: Int) throws {
        isEntryHeld = true
        try report(
            #""event":"digits","sequence":\#(step),"digits":"\#(digits)""#,
            patience: DayFlow.expirySeconds
        )
    }

    private func end() throws {
        endedAt = day.agenda.now
        try send(#""event":"ended""#, until: day.agenda.now + Self.patienceSeconds) { _ in }
    }

    /// `resume` gets `nil` if both nodes have failed until the deadline.
    private func send(
        _ members: String,
        until deadline: Double,
        try number: Int = 0,
        resume: @escaping (Response?) throws -> Void
    ) throws {
        let node = nodes[number % nodes.count]
        transcript.append("\(day.time) node \(node) \(members)")
        try post(members, to: node) { [unowned self] response in
            transcript.append("\(day.time) \(response?.text ?? "no response")")
            if let response, !day.mayRetry(after: response) {
                repeatLater(members, first: response)
                return try resume(response)
            }
            guard day.agenda.now < deadline else { return try resume(nil) }
            let pause = node == nodes.last ? Self.waitingPromptSeconds : 0
            day.agenda.after(pause) { [unowned self] in
                try send(members, until: deadline, try: number + 1, resume: resume)
            }
        }
    }

    /// Only a response with a disposition is recorded; a poll has none.
    private func repeatLater(_ members: String, first: Response) {
        guard first.disposition != nil, day.chance(percent: Self.repeatPercent) else { return }
        day.agenda.after(day.seconds(0...40)) { [unowned self] in
            try post(members, to: day.pick(day.cluster.numbers)) { [unowned self] response in
                guard let response, !day.mayRetry(after: response) else { return }
                day.expect(
                    response.body == first.body,
                    .sameBytes,
                    "\(attempt) \(members): \(first.text), then \(response.text)"
                )
            }
        }
    }

    private func post(_ members: String, to node: Int, resume: @escaping (Response?) throws -> Void)
        throws
    {
        let request = Wire.request(
            "POST",
            "/v1/attempts/\(attempt)/callbacks?hold_ms=2000",
            token: day.backend.token,
            body: #"{"call":"\#(id)",\#(members)}"#
        )
        try day.agenda.send(request, to: node, resume: resume)
    }
}
