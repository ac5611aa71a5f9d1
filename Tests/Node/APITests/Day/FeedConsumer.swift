@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// The manual's consumer: it waits for outcomes at one node after another, and continues from its cursor.
final class FeedConsumer {
    private struct Page: Decodable {
        let origin: String
        let items: [Backend.Item]
        let cursor: Int?
    }

    private unowned let day: Day
    private var requests = 0
    private var cursor: Int?
    private var origins: Set<String> = []
    private var booked: [String] = []
    private var isStopped = false

    init(_ day: Day) { self.day = day }

    func start() throws {
        guard !isStopped else { return }
        let nodes = day.cluster.numbers
        requests += 1
        let target = "/v1/feed?wait=10" + (cursor.map { "&after=\($0)" } ?? "")
        let request = Wire.request("GET", target, token: day.cluster.document.tokens.read)
        try day.agenda.send(request, to: nodes[requests % nodes.count]) { [unowned self] response in
            guard let response, response.status != 503 else {
                return day.agenda.after(0.5) { [unowned self] in try start() }
            }
            day.expect(response.status == 200, .feedIsWhole, "\(target): \(response.text)")
            guard response.status == 200 else { return }
            let page: Page = try day.cluster.decode(response)
            origins.insert(page.origin)
            booked += page.items.map(\.attempt)
            cursor = page.cursor ?? cursor
            day.agenda.after(0) { [unowned self] in try start() }
        }
    }

    /// Call it once no outcome has been decided for a while.
    func judge(_ outcomes: [String: [Backend.Item]]) {
        isStopped = true
        let feed = outcomes.values.joined().sorted { $0.sequence < $1.sequence }.map(\.attempt)
        day.expect(
            booked == feed && origins.count == 1,
            .feedIsWhole,
            "of the origins \(origins.sorted()), it differs in \(booked.difference(from: feed).prefix(3))"
        )
    }
}
