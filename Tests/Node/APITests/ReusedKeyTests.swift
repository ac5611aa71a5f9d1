@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

extension VirtualCluster {
    fileprivate func type(_ digits: String, key: String = "k", at node: Int = 1) throws -> Response
    {
        defer { replicas.run(for: .milliseconds(200)) }
        return try report("va_1", #"{"event":"digits","digits":"\#(digits)"}"#, key: key, at: node)
    }

    fileprivate func verify() throws -> Response {
        _ = try open("va_1", at: 1, body: #"{"flow":"login","challenge":{"digits":"482913"}}"#)
        return try type("482913")
    }
}

@Suite("other digits under the idempotency key of the right code")
struct ReusedKeyTests {
    @Test("never pass, and after three of them no response or line tells the code")
    func exhausted() throws {
        try withCluster(starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.startAll()
            let first = try cluster.verify()
            for digits in ["111111", "222222"] { #expect(try cluster.type(digits).status == 422) }
            for _ in 0..<5 {
                #expect(try cluster.type("222222").status == 422)
                #expect(try cluster.type("482913", at: 2).body == first.body)
            }
            #expect(try cluster.type("333333").status == 422)
            try cluster.addOutcomes(10..<40)
            try cluster.restart(afterSeconds: 0)
            let timeline = try cluster.timelineResponse("va_1", at: 1).text
            let (wrong, right) = try (cluster.type("444444"), cluster.type("482913", at: 3))
            #expect(wrong.status == 422 && right.status == 422 && wrong.body == right.body)
            #expect(try cluster.timelineResponse("va_1", at: 1).text == timeline)
            cluster.replicas.expectEqualStates()
        }
    }

    @Test("a right code among the mismatches cannot be found again")
    func rightMismatch() throws {
        try withCluster(nodes: 1) { cluster in
            _ = try cluster.open(
                "va_1",
                at: 1,
                body: #"{"flow":"login","challenge":{"digits":"482913"}}"#
            )
            for digits in ["111111", "482913", "222222", "333333"] { _ = try cluster.type(digits) }
            let before = try cluster.get("/v1/attempts/va_1", at: 1).text
            #expect(try cluster.type("482913").body == cluster.type("444444").body)
            #expect(try cluster.get("/v1/attempts/va_1", at: 1).text == before)
        }
    }

    @Test("on a full attempt, retries pass until one entry differs")
    func full() throws {
        try withCluster(nodes: 1) { cluster in
            let first = try cluster.verify()
            var lines = 0
            while try cluster.report("va_1", #"{"event":"ringing","call":"c"}"#, key: "r\(lines)")
                .status
                == 200
            {
                lines += 1
            }
            #expect(lines > 200)
            for _ in 0..<5 { #expect(try cluster.type("482913").body == first.body) }
            let (wrong, right) = try (cluster.type("111111"), cluster.type("482913"))
            #expect(wrong.status == 422 && right.status == 422 && wrong.body == right.body)
        }
    }

    @Test("the fraud key still reports under an exhausted key")
    func fraudKey() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(
                flows: "reporting: { kind: 'code', full_prompt: true, fraud_key: '9' }"
            )
            _ = try cluster.open(
                "va_1",
                at: 1,
                body: #"{"flow":"reporting","challenge":{"generate":true}}"#
            )
            try cluster.report("va_1", #"{"event":"answered","call":"c"}"#)
            func enter(_ digits: String) throws -> Response {
                try cluster.report(
                    "va_1",
                    #"{"event":"digits","call":"c","sequence":1,"digits":"\#(digits)"}"#
                )
            }
            let statuses = try ["111111", "222222", "333333", "444444", "111111"].map {
                try enter($0).status
            }
            #expect(statuses == [200, 422, 422, 422, 422])
            let report = try enter("9")
            #expect(report.text.contains(#""fraud_reported":true"#))
            #expect(try enter("9").body == report.body)
        }
    }

    @Test("a platform's retry keeps its response")
    func platform() throws {
        try withCluster(nodes: 1) { cluster in
            _ = try cluster.open(
                "va_1",
                at: 1,
                body: #"{"flow":"login","challenge":{"digits":"482913"}}"#
            )
            let phone = Phone(cluster, "va_1")
            try phone.post()
            let first = try phone.press("482913")
            for digit in 1...4 { try phone.post("?step=1", ["Digits": "11111\(digit)"]) }
            #expect(try phone.post("?step=1", ["Digits": "482913"]).body == first.body)
        }
    }
}
