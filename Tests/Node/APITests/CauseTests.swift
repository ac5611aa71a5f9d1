import HTTP
import Replica
import Testing
import Verification
@testable import TestSupport
@testable import VirtualNodes

private struct Groups: Decodable {
    struct Group: Decodable { var cause, carrier, country: String?, count, verified: Int }
    var groups: [Group]
}

private struct Items: Decodable {
    struct Item: Decodable { var attempt, decided_at: String, cause: String? }
    var items: [Item]
}

extension Phone {
    fileprivate func end(_ status: String) throws {
        try post(
            "",
            ["CallStatus": status, "CallbackSource": "call-progress-events", "SequenceNumber": "3"]
        )
    }
}

@Suite("causes and the summary")
struct CauseTests {
    private func start(_ cluster: VirtualCluster) throws {
        try cluster.configureChecker()
        try cluster.configure([cluster.carrier(201, #"{"sid":"CA7"}"#)], rate: 1)
        for node in cluster.numbers {
            try cluster.edit(cluster.configuration(of: node)) {
                $0.replacing("['+1']", with: "['+49']")
            }
        }
        try cluster.start(
            flows: """
                pin: { kind: 'code', checker: 'bank' }, strict: { kind: 'code', require_subject: false, max_failures: 1, tries: 1 },
                help: { kind: 'code', agent_key: '0', agent_url: 'https://bank.example/agent' }
                """
        )
    }

    /// Each attempt's ID begins with the cause that it must get.
    private func play(_ cluster: VirtualCluster) throws {
        let expiry = #""expires_in":40,"#
        @discardableResult
        func open(_ attempt: String, _ flow: String = "login", _ members: String = "") throws
            -> Phone
        {
            if ["pin", "app", "payment"].contains(flow) {
                try cluster.ask(attempt, flow: flow, expiry + members)
            } else {
                try cluster.begin(attempt, flow: flow, expiry + members)
            }
            return Phone(cluster, attempt, at: 2)
        }
        /// An empty entry is a silence.
        func call(_ phone: Phone, _ entries: String...) throws {
            try phone.post()
            for entry in entries { _ = try entry.isEmpty ? phone.follow() : phone.press(entry) }
            try phone.hangUp()
        }
        try call(open("verified"), "", VirtualCluster.digits)
        try call(open("wrong_code"), "111111", "222222", "333333")
        try call(open("wrong_code.then-gone"), "111111", "")
        // The next dial waits a second for its turn.
        try open("no_callback", "login", #""dial":{"to":"+493023125000"},"#)
        try cluster.awaitDials(["placed"], of: "no_callback", [])
        try open(
            "locked.while-queued",
            "strict",
            #""subject":"bob","dial":{"to":"+493023125001"},"#
        )
        let later = try open("locked.before", "strict", #""subject":"bob","#)
        try call(open("locked", "strict", #""subject":"bob","#), "111111")
        try call(later, VirtualCluster.digits)
        try call(open("fraud", "payment", #""variables":{"amount":"5 EUR","payee":"Shop"},"#), "9")
        try call(open("hung_up"))
        let victim = try open(
            "unconfirmed_fraud",
            "transfer",
            #""variables":{"amount":"5 EUR","payee":"Shop"},"#
        )
        try victim.post()
        try victim.post("?step=1", ["Digits": "9", "FinishedOnKey": ""])
        try victim.hangUp()
        try call(open("no_input"), "", "")
        try call(open("no_input.then-busy"), "")
        try Phone(cluster, "no_input.then-busy", call: "CA2").end("busy")
        try call(open("agent", "help"), "0")
        try call(open("code_not_entered", "otp"), "1", "")
        try open("not_confirmed", "app").post()
        try open("machine").post("", ["AnsweredBy": "machine_start"])
        for (cause, status) in [
            ("busy", "busy"), ("no_answer", "no-answer"), ("call_failed", "failed"),
        ] { try open(cause).end(status) }
        for cause in ["no_call", "reported", "cancelled"] { try open(cause) }
        try call(open("no_call.but-a-stranger", "otp", #""call":"CA9","#))
        try cluster.report("reported", #"{"event":"outcome","outcome":"rejected"}"#)
        try cluster.report("cancelled", #"{"event":"cancel"}"#)

        let payer = try open("check_failed", "pin")
        try payer.post()
        try payer.press("482913") { try cluster.checker.next().answer(500) }
        try payer.hangUp()

        cluster.carriers[0].answer(401)
        try open("not_placed", "login", #""dial":{"to":"+493023125000"},"#)
        cluster.replicas.run(for: .seconds(41))

        let stranded = try open("outage")
        try stranded.post()
        for node in [0, 2] { cluster.replicas.cutOff(node) }
        try stranded.press(VirtualCluster.digits)
        cluster.replicas.run(for: .seconds(42))
        cluster.replicas.heal()
        cluster.replicas.run(for: .seconds(10))
    }

    @Test("every cause is played, and all nodes count it, also after an erasure and a restart")
    func everyCause() throws {
        try withCluster(starts: false) { cluster in
            try start(cluster)
            try play(cluster)
            let items = (try cluster.decode(cluster.get("/v1/feed", at: 1)) as Items).items
            for item in items {
                #expect(item.cause ?? "verified" == item.attempt.prefix { $0 != "." }, "\(item)")
            }
            // RestoreTests plays that one.
            let causes = OutcomeCause.allCases.filter { $0 != .restored }
            #expect(Set(items.compactMap(\.cause)) == Set(causes.map(\.name)))
            for (attempt, member) in [
                ("check_failed", #""detail":"status 500""#), ("no_input", #""silence":true"#),
                ("fraud", "paying 5 euros to Shop"),
            ] {
                #expect(try cluster.timelineResponse(attempt, at: 3).text.contains(member))
            }
            #expect(
                try !cluster.timelineResponse("code_not_entered", at: 3).text.contains(
                    /4\W*8\W*2\W*9\W*1\W*3/
                )
            )

            let target = "/v1/summary?by=cause,carrier,country,hour,day"
            let before = try cluster.get(target, at: 1)
            let groups = (try cluster.decode(before) as Groups).groups
            let counted = groups.flatMap { Array(repeating: $0.cause ?? "", count: $0.count) }
            #expect(counted.sorted() == items.map { $0.cause ?? "" }.sorted())
            #expect(
                groups.map(\.verified).reduce(0, +) == 1
                    && groups.compactMap(\.carrier) == ["c0", "c0"]
            )
            #expect(groups.compactMap(\.country) == ["+49", "+49", "+49"])
            #expect(before.text.contains(#""hour":"2023-11-14T22:00:00.000Z","day":"2023-11-14""#))

            #expect(try cluster.erase("attempts/no_callback").status == 200)
            try cluster.start(3)
            try cluster.awaitReady()
            for node in cluster.numbers {
                #expect(try cluster.get(target, at: node).body == before.body)
            }
            for item in items {
                let shown = try cluster.get("/v1/attempts/\(item.attempt)", at: 3).text
                #expect(shown.firstMatch(of: /"cause":"(\w+)"/).map { String($0.1) } == item.cause)
            }
            cluster.replicas.expectEqualStates()
        }
    }

    @Test("a period includes its start but not its end, and needs no majority once it is over")
    func periods() throws {
        try withCluster(timers: "request_hold_ms: 600") { cluster in
            try cluster.addOutcomes(0..<13)
            let times = try cluster.feedPage().items.map(\.decided_at)
            for node in [2, 3] { cluster.kill(node) }
            for (since, until) in [(0, 12), (3, 4), (4, 8), (5, 5), (7, 11)] {
                let summary: Groups = try cluster.decode(
                    cluster.get("/v1/summary?since=\(times[since])&until=\(times[until])", at: 1)
                )
                #expect(summary.groups.map(\.verified) == (since < until ? [until - since] : []))
            }
            #expect(try cluster.get("/v1/summary", at: 1).status == 503)
        }
    }

    @Test("a bad query names its parameter, and access is as for the feed")
    func refusals() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.add(clients: [
                "desk": "scopes: ['read'], flows: ['login']", "ivr": "scopes: ['report']",
            ])
            try cluster.start(1)
            for query in [
                "since=24h", "until=", "by=flow,subject", "by=flow&by=day", "limit=1",
                "since=2024-01-02T00:00:00Z&until=2024-01-01T00:00:00Z",
            ] {
                let problem = try cluster.get("/v1/summary?\(query)", at: 1).problem
                #expect(
                    problem?.status == 400 && problem?.field == String(query.prefix { $0 != "=" })
                )
            }
            for (client, status) in [("desk", 200), ("ivr", 403)] {
                #expect(try cluster.send(as: client, "GET", "/v1/summary").status == status)
            }
        }
    }
}
