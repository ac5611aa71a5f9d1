@testable import TestSupport
@testable import VirtualNodes
import Digest
import FoundationEssentials
import HTTP
import Testing

@Suite("only the call that passed gets through")
struct VerifiedCallTests {
    private static let confirmation =
        #"{"event":"outcome","outcome":"verified","channel":"app"}"#

    @Test("other calls are recorded and turned away, at every node and in every form")
    func otherCalls() throws {
        try withCluster { cluster in
            try cluster.begin("va_1")
            let early = Phone(cluster, "va_1", call: "CA2", at: 2)
            try early.post()
            let caller = Phone(cluster, "va_1")
            try caller.post()
            #expect(try caller.press(VirtualCluster.digits).passes)

            let wrong = try early.press("000000")
            #expect(wrong.isTurnedAway && wrong.disposition == "late")
            let right = try Phone(cluster, "va_1", call: "CA3", at: 3).post(
                "?step=1",
                ["Digits": VirtualCluster.digits]
            )
            #expect(right.isTurnedAway && right.disposition == "late")
            #expect(try Phone(cluster, "va_1", call: "CA4").post().isTurnedAway)
            for node in cluster.numbers {
                (early.node, caller.node) = (node, node)
                #expect(try early.post("?poll=1").isTurnedAway)
                #expect(try early.post("?step=1", ["Digits": "000000"]).isTurnedAway)
                #expect(try caller.post("?poll=1").passes)
            }
            for event in ["poll", "answered"] {
                let other = try cluster.report("va_1", #"{"call":"CA2","event":"\#(event)"}"#)
                #expect(
                    other.text.hasSuffix(#""next":{"action":"hangup"},"call_verified":false}"#)
                )
            }
            let own = try cluster.report("va_1", #"{"call":"CA1","event":"poll"}"#).text
            #expect(
                own.contains(Phone.verifiedTarget) && own.hasSuffix(#""call_verified":true}"#)
            )
            #expect(
                try !cluster.report("va_1", #"{"event":"poll"}"#).text.contains("call_verified")
            )
            #expect(try cluster.attempt("va_1").outcome?.verified_call == "CA1")

            let digits = try cluster.callbacks("va_1", count: 7).filter { $0.event == "digits" }
            let shown = digits.map {
                "\($0.call ?? "") \($0.code ?? "") \($0.turned_away ?? false)"
            }
            #expect(shown.sorted() == ["CA1 right false", "CA2 wrong true", "CA3 right true"])
        }
    }

    @Test(
        "a confirmation lets through the call that the report names, else the open's, else the only live one"
    )
    func confirmations() throws {
        let rows: [(open: String?, report: String?, hangsUp: String?, passes: String?)] = [
            (nil, "CA2", nil, "CA2"), ("CA1", "CA2", nil, "CA2"), ("CA1", nil, nil, "CA1"),
            (nil, nil, "CA1", "CA2"), (nil, nil, nil, nil), (nil, "CA9", nil, "CA9"),
        ]
        try withCluster(nodes: 1) { cluster in
            for (number, row) in rows.enumerated() {
                let id = "va_\(number)"
                try cluster.begin(id, flow: "app", row.open.map { #""call":"\#($0)","# } ?? "")
                for call in ["CA1", "CA2"] { try Phone(cluster, id, call: call).post() }
                if let call = row.hangsUp { try Phone(cluster, id, call: call).hangUp() }
                let named = row.report.map { #","call":"\#($0)""# } ?? ""
                try cluster.report(id, #"{"event":"outcome","outcome":"verified"\#(named)}"#)
                let outcome = try cluster.attempt(id).outcome
                #expect(outcome?.verified_call == row.passes && outcome?.call == row.report)
                for call in ["CA1", "CA2"] {
                    let told = try Phone(cluster, id, call: call).post("?poll=1")
                    let isRefused =
                        row.passes == nil ? told.isAlreadyHandled : told.isTurnedAway
                    #expect(call == row.passes ? told.passes : isRefused, "\(row)")
                }
            }
        }
    }

    @Test(
        "the bounds of an attempt do not change which call is the only live one",
        arguments: [1, 31]
    )
    func bounds(endedCalls: Int) throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1", flow: "app")
            let calls = (0..<endedCalls).map { Phone(cluster, "va_1", call: "C\($0)") }
            for call in calls { try call.post() }
            for number in 0..<(endedCalls == 1 ? 255 : 0) {
                try cluster.report(
                    "va_1",
                    #"{"call":"C0","event":"ringing","sequence":\#(number)}"#
                )
            }
            for call in calls { try call.hangUp() }
            let caller = Phone(cluster, "va_1")
            try caller.post()
            // The 33rd call waits too, though it is not recorded.
            if endedCalls > 1 { try Phone(cluster, "va_1", call: "CA2").post() }
            try cluster.report("va_1", Self.confirmation)
            #expect(try caller.post("?poll=1").passes == (endedCalls == 1))
        }
    }

    @Test("digits that name no call get through only if they verified the attempt")
    func unnamedDigits() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let told = try [("a", "482913"), ("b", "000000"), ("c", "482913"), ("a", "482913")]
                .map {
                    try cluster.report(
                        "va_1",
                        #"{"event":"digits","digits":"\#($1)"}"#,
                        key: $0
                    ).text
                }
            #expect(
                told.map { $0.contains(Phone.verifiedTarget) } == [true, false, false, true]
            )
            #expect(told[1].hasSuffix(#""call_verified":false}"#) && told[1] == told[2])
        }
    }

    @Test("in the other terminal states every call goes to that state's target")
    func rejected() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            try cluster.report(
                "va_1",
                #"{"event":"outcome","outcome":"rejected","call":"CA1"}"#
            )
            #expect(
                try Phone(cluster, "va_1", call: "CA2").post().redirect
                    == "https://bank.example/ivr/no"
            )
            let told = try cluster.report("va_1", #"{"call":"CA1","event":"poll"}"#).text
            #expect(told.contains("ivr/no") && told.hasSuffix(#""call_verified":false}"#))
        }
    }

    @Test("a held poll is answered by the outcome, from another node's report or a deadline")
    func heldPoll() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(flows: #"brief: { kind: "confirm", grace: 0 }"#)
            for (id, end) in [("va_1", Phone.verifiedTarget), ("va_2", nil)] {
                try cluster.begin(id, flow: "brief")
                let caller = Phone(cluster, id, at: 2)
                #expect(try !caller.post().text.contains("<Pause"))
                let poll = try caller.send("?poll=1")
                // Reads are served in order, so the poll is held once this one is answered.
                #expect(try cluster.attempt(id, at: 2).state == "open")
                if end == nil {
                    try caller.hangUp()
                } else {
                    try cluster.report(id, Self.confirmation, at: 3)
                }
                let told = try #require(try poll.receive().response)
                #expect(told.redirect == end && told.text.contains("<Hangup/>") == (end == nil))
            }
        }
    }

    private struct Claims: Decodable {
        var iss, aud, attempt, call, state: String
        var iat, exp: Int
    }

    private func decoded(_ part: Substring) throws -> [UInt8] {
        let text = part.replacing("-", with: "+").replacing("_", with: "/")
        return try #require(
            Base64.decode(text + String(repeating: "=", count: -text.count & 3))
        )
    }

    /// The claims of a token that a published key has signed.
    private func claims(of token: Substring, _ cluster: VirtualCluster) throws -> Claims {
        let parts = token.split(separator: ".")
        let header = try JSONDecoder().decode(
            [String: String].self,
            from: Data(decoded(parts[0]))
        )
        let keys: [String: [[String: String]]] = try cluster.decode(
            cluster.get("/.well-known/jwks.json", at: 1, token: nil)
        )
        let x = try #require(keys["keys"]?.first { $0["kid"] == header["kid"] }?["x"])
        let key = try #require(Ed25519.PublicKey(bytes: try decoded(x[...])))
        #expect(header["alg"] == "EdDSA")
        #expect(key.isValid(try decoded(parts[2]), for: Array("\(parts[0]).\(parts[1])".utf8)))
        return try JSONDecoder().decode(Claims.self, from: Data(decoded(parts[1])))
    }

    @Test("the redirect carries a proof, the same from every node and after a new key has come")
    func proof() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(
                flows: #"signed: { kind: "code", proof: true, proof_expires_in: 60 }"#
            )
            let body =
                #"{"flow":"login","proof":true,"challenge":{"digits":"482913"},"targets":{"verified":"https://bank.example/ok?a=1#rc=2"}}"#
            #expect(try cluster.open("va_1", at: 1, body: body).status == 201)
            let caller = Phone(cluster, "va_1")
            let first = try caller.post("?step=1", ["Digits": "482913"])
            let url = try #require(first.redirect)
            let token = try #require(
                url.wholeMatch(of: #/https://bank\.example/ok\?a=1&verdict_proof=(.*)\#rc=2/#)
            ).1
            let said = try claims(of: token, cluster)
            #expect(
                [said.aud, said.attempt, said.call, said.state] == [
                    "https://bank.example", "va_1", "CA1", "verified",
                ]
            )
            #expect(said.iss.hasPrefix("local-") && said.exp - said.iat == 300)
            #expect(
                try cluster.report("va_1", #"{"call":"CA1","event":"poll"}"#).text.contains(
                    #""proof":"\#(token)""#
                )
            )
            #expect(try Phone(cluster, "va_1", call: "CA2").post().isTurnedAway)

            let newer = String(repeating: "ab", count: 32)
            try cluster.edit(cluster.secretsFile) {
                $0.replacingFirst("signing_keys: [", with: "signing_keys: [\"\(newer)\", ")
            }
            for node in cluster.numbers {
                try cluster.reload(node)
                caller.node = node
                #expect(try caller.post("?step=1", ["Digits": "482913"]).body == first.body)
            }

            try cluster.begin("va_2", flow: "signed")
            let byFlow = try Phone(cluster, "va_2").post("?step=1", ["Digits": "482913"])
                .redirect
            let second = try claims(
                of: try #require(byFlow?.split(separator: "=").last),
                cluster
            )
            #expect(second.attempt == "va_2" && second.exp - second.iat == 60)
            try cluster.begin("va_3", flow: "signed", #""proof":false,"#)
            #expect(try Phone(cluster, "va_3").post("?step=1", ["Digits": "482913"]).passes)
        }
    }

    @Test(
        "without a signing key no attempt asks for a proof, and no redirect leaves without one"
    )
    func noKey() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1", #""proof":true,"#)
            try cluster.edit(cluster.secretsFile) {
                $0.replacingFirst("signing_keys:", with: "// signing_keys:")
            }
            try cluster.reload(1)
            #expect(
                try cluster.open("va_2", at: 1, body: #"{"proof":true}"#).problem?.field
                    == "proof"
            )
            let told = try Phone(cluster, "va_1").post("?step=1", ["Digits": "482913"])
            #expect(told.status == 503 && told.problem?.name == "no-signing-key")
        }
    }

}
