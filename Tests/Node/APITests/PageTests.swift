@testable import TestSupport
@testable import VirtualNodes
import Testing

private let minute = 60.0
private let hour = 60 * minute

struct PageScenario: Sendable, CustomTestStringConvertible {
    /// In minutes since the event's start.
    struct Page {
        let alert: String
        let by: Double
        /// It must fire until about then, and be over a minute later.
        let repair: Double
        /// For a page that no success ends.
        var overBy: Double?

        static func nobody(by: Double, until repair: Double, overBy: Double? = nil) -> Page {
            Page(alert: "VerdictNobodyVerifies", by: by, repair: repair, overBy: overBy)
        }

        static func opens(by: Double, until repair: Double) -> Page {
            Page(alert: "VerdictOpensRefused", by: by, repair: repair)
        }

        static func webhook(by: Double, until repair: Double) -> Page {
            Page(alert: "VerdictOutcomesUndelivered", by: by, repair: repair)
        }
    }

    let testDescription: String
    let minutes: Double
    /// `nil` if not even a finding may be critical.
    let pages: [Page]?
    let schedule: @Sendable (PageScene) -> Void

    init(
        _ name: String,
        minutes: Double,
        pages: [Page]?,
        _ schedule: @escaping @Sendable (PageScene) -> Void
    ) {
        testDescription = name
        self.minutes = minutes
        self.pages = pages
        self.schedule = schedule
    }
}

extension PageScene {
    fileprivate func carrierRefuses(every gap: Double, in span: Range<Double>) {
        fault(.status(401), of: cluster.carriers[0], in: span)
        traffic(every: gap, in: span)
    }

    fileprivate func quietOutage(every gap: Double, for length: Double) {
        traffic(every: gap, in: 0..<length, .fails)
        healthyTraffic(every: gap, around: 0..<length)
    }

    /// The number is outside the allowed prefixes.
    fileprivate func refuse(_ subject: String) throws {
        try open(.healthy, subject: subject, number: "+442079460000")
    }
}

private let harmless: [PageScenario] = [
    .init("the tail of a batch expires", minutes: 20, pages: nil) { scene in
        scene.at(0) {
            for number in 0..<100 {
                try scene.open(number < 88 ? .callsIn(after: Double(number + 5)) : .staysAway)
            }
        }
    },
    .init("a dialled batch's failures come after its successes", minutes: 15, pages: nil) { scene in
        scene.at(0) {
            for number in 0..<100 {
                try scene.open(
                    number.isMultiple(of: 2) ? .answers(after: 30) : .ends("failed", after: 100)
                )
            }
        }
    },
    .init("attempts expire after closing time", minutes: 40, pages: nil) { scene in
        scene.traffic(every: 15, in: 0..<20 * minute, .callsIn(after: 20))
        scene.traffic(every: 30, in: 0..<20 * minute, .staysAway)
    },
    .init("one subject is refused 30 times", minutes: 15, pages: nil) { scene in
        scene.every(5, in: 0..<150) { _ in try scene.refuse("ann") }
    },
    .init("six subjects are refused three times each", minutes: 15, pages: nil) { scene in
        scene.every(5, in: 0..<90) { try scene.refuse("person-\($0 / 3)") }
    },
    .init("50 opens have no Authorization header", minutes: 15, pages: nil) { scene in
        scene.every(2, in: 0..<100) { _ in try scene.open(.healthy, authorization: .some(nil)) }
    },
    .init("a retired client calls beside a quiet one", minutes: 30, pages: nil) { scene in
        scene.traffic(every: 2 * minute, in: -20 * minute..<30 * minute)
        scene.every(10, in: 0..<30 * minute) { _ in
            try scene.open(.healthy, authorization: "Bearer a-revoked-token")
        }
    },
    .init("the carrier refuses for 3 minutes", minutes: 10, pages: []) { scene in
        scene.carrierRefuses(every: 3, in: 0..<3 * minute)
        scene.healthyTraffic(every: 3, around: 0..<3 * minute)
    },
    .init("the receiver is down for 3 minutes of a batch", minutes: 15, pages: []) { scene in
        scene.traffic(every: 1, in: -30..<70, .callsIn(after: 0))
        scene.fault(.refused, of: scene.cluster.receiver, in: 0..<3 * minute)
    },
    .init("the receiver asks for a pause of 8 minutes", minutes: 15, pages: []) { scene in
        scene.retryAfter(seconds: 8 * 60)
        scene.traffic(every: 3, in: -minute..<15 * minute)
    },
]

private let outages: [PageScenario] = [
    .init(
        "12 failures, and one more after 2 hours",
        minutes: 130,
        pages: [.nobody(by: 10, until: 60, overBy: 65)]
    ) { scene in
        scene.traffic(every: 10, in: 0..<2 * minute, .fails)
        scene.at(2 * hour + 2 * minute) { try scene.open(.fails) }
    },
    .init("the carrier refuses for 30 minutes", minutes: 33, pages: [.nobody(by: 10, until: 30)]) {
        scene in
        scene.carrierRefuses(every: 15, in: 0..<30 * minute)
        scene.healthyTraffic(every: 15, around: 0..<30 * minute)
    },
    .init("a failure every 3.2 minutes", minutes: 123, pages: [.nobody(by: 40, until: 120)]) {
        $0.quietOutage(every: 3.2 * minute, for: 2 * hour)
    },
    .init("a failure every 12 minutes", minutes: 243, pages: [.nobody(by: 120, until: 240)]) {
        $0.quietOutage(every: 12 * minute, for: 4 * hour)
    },
    .init("all attempts expire", minutes: 55, pages: [.nobody(by: 20, until: 40)]) { scene in
        scene.traffic(every: 15, in: 0..<40 * minute, .staysAway)
        scene.traffic(every: 15, in: -3 * minute..<0)
        scene.traffic(every: 15, in: 40 * minute..<55 * minute)
    },
    .init(
        "the carrier refuses during a batch",
        minutes: 70,
        pages: [.nobody(by: 7, until: 60, overBy: 65)]
    ) { scene in
        scene.at(0) { for _ in 0..<30 { try scene.open(.answers(after: 1)) } }
        scene.fault(.status(401), of: scene.cluster.carriers[0], in: 0.9..<2 * hour)
    },
    .init("the backend's token is empty", minutes: 33, pages: [.opens(by: 12, until: 30)]) {
        scene in
        scene.every(15, in: 0..<30 * minute) { _ in
            try scene.open(.healthy, authorization: "Bearer")
        }
        scene.healthyTraffic(every: 15, around: 0..<30 * minute)
    },
    .init("the allowed prefixes are wrong", minutes: 63, pages: [.opens(by: 20, until: 60)]) {
        scene in
        scene.reconfigure(at: 0, replacing: "['+1']", with: "['+49']")
        scene.reconfigure(at: hour, replacing: "['+49']", with: "['+1']")
        scene.traffic(every: 90, in: 0..<hour)
        scene.healthyTraffic(every: 90, around: 0..<hour)
    },
    .init(
        "two outages beside a healthy and a quiet flow",
        minutes: 83,
        pages: [.nobody(by: 10, until: 30), .nobody(by: 60, until: 80)]
    ) { scene in
        scene.carrierRefuses(every: 15, in: 0..<30 * minute)
        scene.traffic(every: 15, in: 30 * minute..<50 * minute)
        scene.carrierRefuses(every: 15, in: 50 * minute..<80 * minute)
        scene.healthyTraffic(every: 15, around: 0..<80 * minute)
        scene.traffic(every: 30, in: -3 * minute..<83 * minute, .callsIn(after: 3), flow: "busy")
        scene.at(-minute) { try scene.open(.ends("no-answer", after: 20), flow: "quiet") }
    },
    .init(
        "the receiver is down beside an idle webhook",
        minutes: 40,
        pages: [.webhook(by: 10, until: 30)]
    ) { scene in
        scene.fault(.refused, of: scene.cluster.receiver, in: 0..<30 * minute)
        scene.traffic(every: 15, in: -3 * minute..<40 * minute)
    },
    .init(
        "the receiver asks for a pause of 2 hours",
        minutes: 123,
        pages: [.webhook(by: 15, until: 120)]
    ) { scene in
        scene.retryAfter(seconds: 2 * 3600)
        scene.traffic(every: 15, in: -3 * minute..<123 * minute)
    },
    .init(
        "all nodes restart during a quiet outage",
        minutes: 123,
        pages: [.nobody(by: 40, until: 120)]
    ) { scene in
        scene.quietOutage(every: 3.2 * minute, for: 2 * hour)
        scene.restartInTurn(from: hour)
    },
]

@Suite("every outage pages, and no ordinary day does", .serialized)
struct PageTests {
    @Test("the nodes' own metrics meet the shipped alert rules", arguments: harmless + outages)
    func pages(in scenario: PageScenario) throws {
        let scene = try PageScene()
        scenario.schedule(scene)
        let (pages, criticalFindings) = try scene.play(until: scenario.minutes * minute)
        if scenario.pages == nil { #expect(criticalFindings == []) }
        let expected = scenario.pages ?? []
        try #require(pages.map(\.alert) == expected.map(\.alert), "\(pages)")
        for (page, wanted) in zip(pages, expected) {
            #expect((0...wanted.by).contains(page.start), "\(page)")
            let ends = wanted.repair - 0.5..<(wanted.overBy ?? wanted.repair + 1)
            #expect(ends.contains(page.end), "\(page)")
        }
    }
}
