@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// The teams' servers, which retry at any node as the manual says.
final class Backend {
    struct Item: Decodable {
        let attempt, flow: String
        let state, type, decided_at: String?
        let sequence: Int
    }

    private struct Page: Decodable {
        let items: [Item]
        let cursor: Int?
    }

    private static let repeatPercent = 10

    var token: String
    /// No open has succeeded since one got 503.
    var awaitsSuccessfulOpen = false
    /// Those whose numbers were refused since the last successful open.
    private var refusedSubjects: Set<String> = []
    private unowned let day: Day

    /// Seven people in a row who mistype their numbers cannot be told from that incident.
    var looksLikeWrongPrefixes: Bool { refusedSubjects.count >= 7 }

    init(_ day: Day) {
        self.day = day
        token = day.cluster.document.tokens.ingest
    }

    /// A team uses a new or a retired flow wherever that works.
    func open(
        _ attempt: String,
        in flow: DayFlow,
        _ body: String,
        resume: @escaping (Response) throws -> Void
    ) throws {
        let nodes = { [unowned self] in
            let working = day.admin.nodes(with: flow)
            return working.isEmpty ? day.cluster.numbers : working
        }
        try sendAndRepeat(
            "PUT",
            "/v1/attempts/\(attempt)",
            body,
            key: nil,
            to: nodes,
            resume: resume
        )
    }

    func report(
        _ attempt: String,
        _ body: String,
        key: String,
        resume: @escaping (Response) throws -> Void = { _ in }
    ) throws {
        try sendAndRepeat(
            "POST",
            "/v1/attempts/\(attempt)/callbacks",
            body,
            key: key,
            to: { [unowned self] in day.cluster.numbers },
            resume: resume
        )
    }

    /// By attempt.
    func read(stream: String) throws -> [String: [Item]] {
        var items: [Item] = []
        var query = ""
        while true {
            let page: Page = try day.cluster.decode(day.cluster.get("/v1/\(stream)\(query)", at: 1))
            guard let cursor = page.cursor, !page.items.isEmpty else { break }
            items += page.items
            query = "?after=\(cursor)"
        }
        return Dictionary(grouping: items, by: \.attempt)
    }

    private func sendAndRepeat(
        _ method: String,
        _ path: String,
        _ body: String,
        key: String?,
        to nodes: @escaping () -> [Int],
        resume: @escaping (Response) throws -> Void
    ) throws {
        let headers = key.map { [("Idempotency-Key", $0)] } ?? []
        let request = { [unowned self] in
            Wire.request(method, path, token: token, headers: headers, body: body)
        }
        try send(request, to: nodes) { [unowned self] first in
            try resume(first)
            guard first.status < 400, key == nil || first.disposition != nil,
                day.traffic.isOrdinary,
                day.chance(percent: Self.repeatPercent)
            else { return }
            day.agenda.after(day.seconds(0...30)) { [unowned self] in
                try send(request, to: nodes) { [unowned self] in
                    day.expect(
                        $0.body == first.body,
                        .sameBytes,
                        "\(path): \(first.text), then \($0.text)"
                    )
                }
            }
        }
    }

    private func note(_ response: Response, toOpen request: String) {
        day.findings.noteCauses()
        switch response.status {
        case 201:
            awaitsSuccessfulOpen = false
            refusedSubjects = []
        case 403: refusedSubjects.insert(request.part(after: #""subject":""#, before: "\"") ?? "")
        case 503, 507: awaitsSuccessfulOpen = true
        default: break
        }
    }

    private func send(
        _ request: @escaping () -> String,
        to nodes: @escaping () -> [Int],
        resume: @escaping (Response) throws -> Void
    ) throws {
        try day.agenda.send(request(), to: day.pick(nodes())) { [unowned self] response in
            if request().hasPrefix("PUT"), let response { note(response, toOpen: request()) }
            if let response, !day.mayRetry(after: response) { return try resume(response) }
            day.agenda.after(0.5) { [unowned self] in
                try send(request, to: nodes, resume: resume)
            }
        }
    }
}
