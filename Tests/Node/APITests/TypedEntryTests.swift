@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing
import Verification

extension VirtualCluster {
    fileprivate func type(_ digits: String, key: String, at node: Int = 1) throws -> String {
        try report("va_1", #"{"event":"digits","digits":"\#(digits)"}"#, key: key, at: node).text
    }
}

@Suite("a page that takes a typed code")
struct TypedEntryTests {
    private static let mark = #""call_verified":true"#

    @Test(
        "only the right entry and its retries pass",
        arguments: ["otp", "login", "pin"]
    )
    func entries(flow: String) throws {
        try withCluster(starts: false) { cluster in
            try cluster.configureChecker()
            cluster.checker.service.handle = { $0.answer(right: $0.digits == "482913") }
            try cluster.start(flows: "pin: { kind: 'code', checker: 'bank' }")
            let code = flow == "pin" ? "" : #","challenge":{"digits":"482913"}"#
            _ = try cluster.open(
                "va_1",
                at: 1,
                body:
                    #"{"flow":"\#(flow)","subject":"ann","proof":true,"targets":{"verified":"\#(Phone.verifiedTarget)"}\#(code)}"#
            )
            func expectNoPass(_ entries: [String], round: String) throws {
                for digits in entries {
                    let text = try cluster.type(digits, key: round + digits)
                    #expect(text.contains(#""next":"#) && !text.contains(Self.mark))
                    #expect(!text.contains("proof") && !text.contains(Phone.verifiedTarget))
                }
            }
            try expectNoPass(["", "111111"], round: "early")
            let right = try cluster.type("482913", key: "right")
            #expect(
                right.contains("verdict_proof") && right.contains(Self.mark)
            )
            for round in ["early", "late"] {
                try expectNoPass(["", "111111", "482913"], round: round)
            }
            #expect(try cluster.type("482913", key: "right", at: 2) == right)
            let poll = try cluster.report("va_1", #"{"event":"poll"}"#).text
            #expect(poll.contains("verdict_proof") && !poll.contains(Self.mark))
            _ = try cluster.send(
                "POST",
                "/v1/attempts/va_1/erase",
                at: 1,
                token: cluster.document.tokens.operate
            )
            try expectNoPass(["", "111111"], round: "erased")
        }
    }

    @Test("the verified call's own silence keeps its redirect")
    func silence() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            for digits in [VirtualCluster.digits, ""] {
                let text = try cluster.report(
                    "va_1",
                    #"{"event":"digits","call":"c","sequence":1,"digits":"\#(digits)"}"#
                ).text
                #expect(text.contains(Self.mark) && text.contains(Phone.verifiedTarget))
            }
        }
    }

    @Test(
        "an open warns of a target that already has a proof"
    )
    func oldProof() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.startAll()
            for (number, query) in [
                "verdict_proof=x", "a=b&verdict_proof=x", "verdict%5Fproof=x",
                "%76erdict%5fproof=x",
                "a=verdict_proof=", "my_verdict_proof=x", "verdict%255Fproof=x",
                "verdict_proof%3Dx",
            ].enumerated() {
                let body =
                    #"{"flow":"app","targets":{"rejected":"https://bank.example/no?\#(query)"}}"#
                let first = try cluster.open("va_\(number)", at: 1, body: body)
                #expect(first.status == 201)
                #expect(
                    first.text.contains("targets.rejected already has")
                        == (number < 2)
                )
                #expect(
                    (first.headers.first("verdict-warning") ?? "").contains(
                        "targets.rejected already has"
                    )
                        == [2, 3].contains(number)
                )
                #expect(try cluster.open("va_\(number)", at: 1, body: body).body == first.body)
            }
        }
    }
}
