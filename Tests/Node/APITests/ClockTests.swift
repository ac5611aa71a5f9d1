@testable import TestSupport
@testable import VirtualNodes
import Digest
import HTTP
import Raft
import Replica
import Testing
import Verification

private let (hour, day): (Int, Int) = (3600, 86_400)

/// A cluster whose true time leaves room for clocks that are behind.
private final class Bank {
    let cluster: VirtualCluster
    /// Seconds by which the true time is ahead of the virtual one.
    var skipped = 2000 * day

    init(nodes: Int = 3, state: String = "retention_days: 30, forget_after_days: 90") throws {
        cluster = try VirtualCluster(nodes: nodes, timers: VirtualCluster.quickTimers)
        setClocks(off: 0)
        try edit("flows: {", to: "state: { \(state) }, flows: {")
        let limit = "max_failures: 1, lock_seconds: 172800, max_locks: 0, require_subject: false"
        try edit("kind: \"approve\",", to: "kind: 'approve', fraud_lock_seconds: 172800,")
        try cluster.start(flows: "proved: { kind: 'code', proof: true, \(limit) }")
    }

    var now: Int {
        Int(Cluster.startOfTime / 1000 + cluster.replicas.now.nanoseconds / 1_000_000_000) + skipped
    }
    var lead: UInt64? { cluster.replicas.look(0) { $0.dateLead / 1000 } }

    func edit(_ old: String, to new: String) throws {
        for node in cluster.numbers {
            try cluster.edit(cluster.configuration(of: node)) { $0.replacingFirst(old, with: new) }
        }
    }

    func setClocks(off error: Int, for seconds: Int = 0) {
        for node in cluster.numbers {
            cluster.replicas.members[node - 1].skew = UInt64(skipped + error) * 1000
        }
        cluster.replicas.run(for: .seconds(seconds))
    }

    func restart(off error: Int = 0) throws {
        for node in cluster.numbers { cluster.kill(node) }
        setClocks(off: error)
        for node in cluster.numbers { try cluster.start(node) }
        try cluster.awaitReady()
    }

    func confirm(claiming time: Int, keepsNewest: Bool = false) throws -> Int {
        let target = "/v1/cluster/clock?now=" + RFC3339.string(milliseconds: UInt64(time) * 1000)
        return try cluster.send(
            "POST",
            target,
            at: 1,
            token: cluster.document.tokens.operate,
            headers: keepsNewest ? [("Verdict-Keep-Newest", "true")] : []
        ).status
    }

    /// Lets days pass truly, with an operator who says so.
    func skip(days: Int, hours: Int = 0) throws {
        for leap in [0, days * day + hours * hour] {
            skipped += leap
            setClocks(off: 0, for: 2)
            try #require(try confirm(claiming: now) == 200)
        }
    }

    /// Opens and verifies an attempt, or repeats both, and returns the responses.
    @discardableResult
    func verify(_ attempt: String) throws -> [String] {
        let body = VirtualCluster.openBody.replacing("login", with: "proved")
        return try [
            cluster.open(attempt, at: 1, body: body),
            cluster.report(attempt, #"{"event":"digits","digits":"482913"}"#, key: "k"),
        ].map(\.text)
    }

    /// How far a new attempt's proof is from the true time; its ID is a UUIDv7 of that time.
    func proofError() throws -> Int {
        let time = "0" + String(now * 1000, radix: 16)
        let text = try verify("\(time.prefix(8))-\(time.suffix(4))-7000-8000-000000000000")[1]
        let payload = try #require(text.firstMatch(of: /verdict_proof=[^.]+\.([^.]+)/), "\(text)").1
        let claims = String(
            decoding: Base64.decodeURL(ArraySlice(payload.utf8)) ?? [],
            as: UTF8.self
        )
        return abs(try #require(claims.firstMatch(of: /"iat":(\d+)/).flatMap { Int($0.1) }) - now)
    }

    func hasDetails(_ attempt: String) throws -> Bool {
        try cluster.get("/v1/attempts/\(attempt)", at: 1).text.contains(VirtualCluster.subject)
    }
}

@Suite("a wrong clock does no lasting harm")
struct ClockTests {
    @Test(
        "only a leap beyond the retention period needs the operator's date",
        arguments: [0, 3, 29, 31, 1000]
    )
    func longLeap(days: Int) throws {
        let bank = try Bank()
        let responses = try bank.verify("today")
        try bank.skip(days: 0)
        try bank.restart(off: days * day)
        let status = try bank.confirm(claiming: bank.now + days * day, keepsNewest: true)
        #expect(status == (days > 30 ? 400 : 200))
        #expect(try bank.verify("today") == responses)
    }

    @Test(
        "after clocks were ahead, old responses keep their bytes and new proofs have the true time",
        arguments: [(3, 10, false), (3, hour, false), (3, 100 * day, true), (1, 1000 * day, true)]
    )
    func ahead(nodes: Int, error: Int, restarts: Bool) throws {
        let bank = try Bank(nodes: nodes)
        let before = try bank.verify("before")
        if restarts { try bank.restart(off: error) }
        bank.setClocks(off: error, for: 3)
        let (during, feed) = try (bank.verify("during"), bank.cluster.get("/v1/feed", at: 1).text)
        if restarts { try bank.restart() }
        bank.setClocks(off: 0, for: 10)
        #expect(try bank.cluster.get("/v1/feed", at: 1).text == feed)
        #expect(try bank.proofError() <= 1 && bank.lead == 0)
        try bank.restart()
        #expect(try bank.verify("before") == before && bank.verify("during") == during)
    }

    @Test("after a correction, every shown date is true, and retention counts true days")
    func afterwards() throws {
        let bank = try Bank()
        try bank.verify("old")
        bank.setClocks(off: 1000 * day, for: 3)
        bank.setClocks(off: 0, for: 10)
        try bank.skip(days: 20)
        let since = RFC3339.string(milliseconds: UInt64(bank.now) * 1000)
        try bank.verify("new")
        for path in [
            "attempts/new", "attempts/new/timeline", "feed?since=\(since)", "summary?by=hour",
        ] {
            let text = try bank.cluster.get("/v1/\(path)", at: 1).text
            let dates = text.matches(of: /"(\d{4}-[^"]+Z)"/).compactMap {
                RFC3339.parse(String($0.1))
            }
            #expect(
                !dates.isEmpty && dates.allSatisfy { abs(Int($0 / 1000) - bank.now) <= hour },
                "\(text)"
            )
        }
        try bank.skip(days: 9)
        #expect(try bank.hasDetails("old"))
        try bank.skip(days: 2)
        #expect(try !bank.hasDetails("old") && bank.hasDetails("new"))
        try bank.skip(days: 20)
        #expect(try !bank.hasDetails("new"))
    }

    @Test("a leap that is corrected ends no lock, and makes none longer")
    func locks() throws {
        let bank = try Bank()
        func lock(_ subject: String) throws {
            try bank.cluster.begin(subject, flow: "proved", #""subject":"\#(subject)","#)
            try bank.cluster.guess("000000", subject)
        }
        func locked() throws -> [String] {
            try ["ann", "bob", "eve"].filter {
                try bank.cluster.get("/v1/subjects/\($0)", at: 1).text.contains(#""locked":true"#)
            }
        }
        try bank.cluster.ask(
            "pay",
            flow: "payment",
            #""variables":{"amount":"5 EUR","payee":"X"},"#
        )
        let victim = Phone(bank.cluster, "pay")
        try victim.post()
        try victim.press("9")
        try lock("bob")
        bank.setClocks(off: 100 * day, for: 3)
        try lock("eve")
        bank.setClocks(off: 0, for: 10)
        try bank.skip(days: 1)
        #expect(try locked() == ["ann", "bob", "eve"])
        try bank.skip(days: 1)
        #expect(try locked() == [])
    }

    @Test("an hour of a wrong date deletes nothing, and a true date takes effect by itself")
    func confirmation() throws {
        let bank = try Bank(nodes: 1)
        try bank.verify("old")
        bank.setClocks(off: 0, for: 35 * 60)
        bank.setClocks(off: 1000 * day, for: hour)
        bank.setClocks(off: 0, for: 10)
        #expect(try bank.hasDetails("old") && bank.proofError() <= 1)
        bank.skipped += 31 * day
        try bank.restart()
        bank.setClocks(off: 0, for: 91 * 60)
        #expect(try !bank.hasDetails("old"))
    }

    @Test(
        "dates ignore clocks that step back, and later follow them by hours only",
        arguments: [5 * hour, 400 * day]
    )
    func behind(error: Int) throws {
        let bank = try Bank(nodes: 1)
        try bank.cluster.begin("short", #""expires_in":10,"#)
        bank.setClocks(off: -error, for: 60)
        #expect(try bank.cluster.attempt("short").state == "expired")
        #expect(try bank.proofError() <= 1 && bank.lead ?? 0 >= error - 1)
        bank.setClocks(off: -error, for: 90 * 60)
        #expect((bank.lead == 0) == (error < day))
    }

    @Test(
        "clocks that are behind after an outage do not age new attempts",
        arguments: [false, true]
    )
    func behindAfterOutage(fromStart: Bool) throws {
        let bank = try Bank()
        try bank.verify("old")
        try bank.skip(days: 0)
        bank.skipped += 100 * day
        try bank.restart(off: fromStart ? -100 * day : 0)
        let fresh = try bank.verify("fresh")
        bank.setClocks(off: -99 * day, for: 10)
        try bank.skip(days: 29)
        #expect(try bank.verify("fresh") == fresh && !bank.hasDetails("old"))
        try bank.skip(days: 2)
        #expect(try !bank.hasDetails("fresh"))
    }

    @Test("a quiet period is not taken for a leap that a step back undoes")
    func quiet() throws {
        let bank = try Bank(nodes: 1)
        try bank.verify("old")
        bank.setClocks(off: 0, for: 600)
        bank.setClocks(off: -500, for: 10)
        #expect(try bank.proofError() <= 1)
    }

    @Test("one command repairs a cluster that has believed a wrong date, unless the clocks differ")
    func repair() throws {
        let bank = try Bank()
        try bank.skip(days: 1000)
        let kept = try bank.verify("kept")
        bank.skipped -= 1000 * day
        #expect(try bank.confirm(claiming: bank.now) == 400)
        bank.setClocks(off: 0, for: 60)
        #expect(try bank.lead ?? 0 > 999 * day && bank.confirm(claiming: bank.now) == 200)
        bank.setClocks(off: 0, for: 5)
        #expect(try bank.proofError() <= 1 && bank.verify("kept") == kept)
    }

    @Test("a longer retention period applies before the time of an outage passes")
    func longerPeriod() throws {
        let bank = try Bank(state: "retention_days: 30")
        try bank.verify("old")
        try bank.skip(days: 29, hours: 23)
        try bank.edit("retention_days: 30", to: "retention_days: 3650")
        bank.skipped += 180 * day
        try bank.restart()
        try bank.skip(days: 1)
        #expect(try bank.hasDetails("old"))
    }

    @Test("an open that is repeated after its retention period writes nothing")
    func lateOpen() throws {
        let bank = try Bank(nodes: 1)
        try bank.verify("old")
        try bank.skip(days: 31)
        let index = try bank.cluster.commitIndex(at: 1)
        for attempt in ["old", "00000001-0000-7000-8000-000000000000"] {
            #expect(try bank.cluster.open(attempt, at: 1).status == 410)
        }
        #expect(try bank.cluster.commitIndex(at: 1) == index)
    }
}
