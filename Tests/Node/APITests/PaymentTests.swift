@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("payments guess nothing silently, and blame nobody wrongly")
struct PaymentTests {
    private let cluster: VirtualCluster

    init() throws {
        cluster = try VirtualCluster(nodes: 1, timers: VirtualCluster.quickTimers)
        try cluster.configureChecker()
        let payment = "kind: 'code', decimal_mark: '.', full_prompt: true, prompt: 'Pay {amount}?'"
        try cluster.start(
            flows: """
                nine: { \(payment), fraud_key: '9' }, star: { \(payment), fraud_key: '*' },
                pin: { \(payment), fraud_key: '*', checker: 'bank' }
                """
        )
    }

    private func open(_ flow: String, code: String = "482913") throws -> String {
        let challenge = flow == "pin" ? "" : #""challenge":{"digits":"\#(code)"},"#
        let body =
            #"{"flow":"\#(flow)","subject":"ann",\#(challenge)"variables":{"amount":"8.85 EUR"}}"#
        return try cluster.open(flow, at: 1, body: body).text
    }

    private func call(_ flow: String, code: String = "482913") throws -> Phone {
        _ = try open(flow, code: code)
        let phone = Phone(cluster, flow)
        try phone.post()
        return phone
    }

    private func cause(of attempt: String) throws -> Substring? {
        cluster.replicas.run(for: .seconds(31))
        return try cluster.get("/v1/attempts/\(attempt)", at: 1).text.firstMatch(
            of: /"cause":"(\w+)"/
        )?.1
    }

    @Test("a retry has the first response, also once the flow has another decimal mark")
    func otherMark() throws {
        let first = try open("nine")
        #expect(first.contains(#""state":"open""#))
        try cluster.edit(cluster.configuration(of: 1)) {
            $0.replacing("decimal_mark: '.'", with: "decimal_mark: ','")
        }
        try cluster.start(1)
        try cluster.awaitReady()
        #expect(try open("nine") == first)
        #expect(try open("star").contains("decimal_mark; write it as in 1250,50 EUR"))
    }

    @Test(
        "several fraud keys are one, unless they could be a code",
        arguments: [
            ("star", "**", "fraud"), ("pin", "***", "fraud"), ("nine", "99", "fraud"),
            ("nine", "999999", "wrong_code"),
        ]
    )
    func repeatedKey(flow: String, keys: String, expected: String) throws {
        let phone = try call(flow)
        try phone.press(keys)
        try phone.hangUp()
        #expect(try cause(of: flow) == expected[...])
    }

    @Test("the last two digits of a code are no report, even with #")
    func endOfCode() throws {
        let phone = try call("nine", code: "482199")
        for keys in ["99", "482199"] { try phone.press(keys) }
        #expect(try cluster.attempt("nine").state == "verified")
    }

    @Test("a held report counts at another node", arguments: ["9": "994622", "99": "482913"])
    func heldReport(keys: String, code: String) throws {
        try withCluster(timers: "request_hold_ms: 600") { cluster in
            try cluster.replicas.elect(1)
            let body =
                #"{"flow":"transfer","subject":"ann","challenge":{"digits":"\#(code)"},"variables":{"amount":"5","payee":"X"}}"#
            try #require(try cluster.open("va_1", at: 1, body: body).status == 201)
            let phone = Phone(cluster, "va_1")
            try phone.post()
            cluster.replicas.cutOff(0)
            let query = try #require(phone.press(keys).text.firstMatch(of: /\?step=[^<#]+/)).0
            try Phone(cluster, "va_1", at: 2).post(String(query).replacing("&amp;", with: "&"))
            #expect(try cluster.attempt("va_1", at: 2).state == "rejected")
        }
    }

    @Test(
        "a lone fraud digit stays visible and unconfirmed, whatever surrounds it",
        arguments: ["9 end", "end 9", "9 12 end", "9 cancel", "99 end"],
        ["482913", "994622"]
    )
    func loneKey(events: String, code: String) throws {
        let phone = try call("nine", code: code)
        for event in events.split(separator: " ").map(String.init) {
            switch event {
            case "end": try phone.hangUp()
            case "cancel": try cluster.report("nine", #"{"event":"cancel"}"#)
            default: try phone.post("?step=1", ["Digits": event, "FinishedOnKey": ""])
            }
        }
        #expect(try cause(of: "nine") == "unconfirmed_fraud")
        #expect(try !cluster.get("/v1/alerts", at: 1).text.contains("fraud"))
    }

    @Test(
        "a late lone digit reports fraud, unless it begins the code",
        arguments: ["482913": "fraud_reported_at", "964622": "unconfirmed_fraud_at"]
    )
    func lateKey(code: String, member: String) throws {
        let phone = try call("nine", code: code)
        try cluster.report("nine", #"{"event":"outcome","outcome":"rejected"}"#)
        try phone.post("?step=1", ["Digits": "9", "FinishedOnKey": ""])
        #expect(try cluster.get("/v1/attempts/nine", at: 1).text.contains(member))
    }
}
