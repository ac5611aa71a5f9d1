@testable import TestSupport
@testable import VirtualNodes
import CallPlayback
import Client
import HTTP
import Providers
import Replica
import Testing
import Verification

/// One call whose platform delivers every request again, at any time, node and fallback URL.
private struct RepeatingCall {
    let vendor: Vendor
    let call: String
    var random: SeededGenerator
    private(set) var sent: [(kind: CallEvent.Kind, link: CallLink)] = []

    /// Enters `keys` in turn, the first in the IVR's own gather or in Verdict's.
    mutating func play(_ attempt: String, flow: String, code: String, keys: [String]) throws {
        let cluster = vendor.cluster
        let challenge = flow == "pin" ? "" : #""challenge":{"digits":"\#(code)"},"#
        let body = #"{"flow":"\#(flow)","subject":"\#(call)",\#(challenge)"call":"\#(call)"}"#
        let opened = try cluster.open(attempt, at: 1, body: body)
        try #require(opened.status == 201, "\(opened.text)")
        try redeliver()
        let untouched = try cluster.attempt(attempt)
        try #require(untouched.state == "open" && untouched.tries_left == 3, "\(attempt)")

        let own = opened.callbackPath + "&call=\(call)"
        let fixed = vendor.client.name == "vxml" ? String(own.drop { $0 != "?" }) : ""
        var link = try vendor.link(to: random.chance(percent: 75) ? fixed : own)
        if flow == "keyed" || random.chance(percent: 30) {
            link = try #require(try send(.first, to: link))
        }
        for digits in keys {
            if let next = try send(.gathered(digits), to: link) { link = next }
        }
        // The IVR's own gather may have been taken for a retry.
        if keys.count == 1, try cluster.attempt(attempt).state == "open", keys[0] == code {
            _ = try send(.gathered(code), to: link)
        }
    }

    /// - Returns: the action of the response's gather.
    private mutating func send(_ kind: CallEvent.Kind, to link: CallLink) throws -> CallLink? {
        sent.append((kind, link))
        let node = try #require(
            vendor.cluster.document.nodes.first { $0.public == link.url.origin }
        ).node
        let response = try #require(try vendor.send(kind, call: call, to: link, at: node))
        try #require(response.status == 200, "\(call) \(link.url.text): \(response.text)")
        try redeliver()
        for case .gather(let gather) in try vendor.client.document(response.body, from: link.url)
            .steps
        {
            return gather.action
        }
        return nil
    }

    private mutating func redeliver() throws {
        for (kind, link) in sent.shuffled(using: &random) where random.chance(percent: 70) {
            let node = Int.random(in: 1...3, using: &random)
            // The other platforms do not say which step has failed, and repeat only a first request.
            let mayFallBack =
                ["twilio", "signalwire", "vonage"].contains(vendor.client.name)
                || !link.url.target.contains("step=")
            if mayFallBack, random.chance(percent: 50) {
                let fallback = try vendor.link(to: "?fallback=1", at: node)
                _ = try vendor.send(kind, call: call, to: fallback, at: node, after: link.url)
            } else {
                var moved = link
                moved.url.origin = try vendor.cluster.member(node).public
                _ = try vendor.send(kind, call: call, to: moved, at: node)
            }
        }
    }
}

@Suite("two attempts of one call")
struct SuccessiveAttemptsTests {
    private static let pin = VirtualCluster.digits
    private static let named = #""call":"CA1","#
    private static let flows = """
        pin: { kind: "code", digits: 6, checker: "bank" },
        keyed: { kind: "code", full_prompt: true, fraud_key: "*", prompt: "Enter your code, or {fraud_key}." }
        """

    @Test("no entry counts in both, and an honest caller passes both", arguments: providerNames)
    func repeatedAndDelayed(platform: String) throws {
        try withCluster(starts: false) { cluster in
            let vendor = try Vendor(platform, in: cluster) { $0 }
            try cluster.configureChecker()
            cluster.checker.service.handle = { $0.answer(right: $0.digits == Self.pin) }
            try cluster.start(flows: Self.flows)
            for seed in UInt64(1)...24 { try play(seed, on: vendor) }
        }
    }

    private func play(_ seed: UInt64, on vendor: Vendor) throws {
        var random = SeededGenerator(seed: seed)
        var call = RepeatingCall(
            vendor: vendor,
            call: "CA\(seed)",
            random: .init(seed: random.next())
        )
        var expected: [(attempt: String, state: String, wrongEntries: Int)] = []
        for attempt in ["first_of_seed_\(seed)", "second_of_seed_\(seed)"] {
            let flow = try #require(
                ["login", "login", "pin", "keyed"].randomElement(using: &random)
            )
            let code = flow == "pin" || random.chance(percent: 50) ? Self.pin : "135724"
            var keys = random.chance(percent: 50) ? ["111111"] : []
            let wrongEntries = keys.count
            var state = "verified"
            if !expected.isEmpty || random.chance(percent: 60) {
                keys.append(code)
            } else if flow == "keyed" {
                keys.append("*")
                state = "rejected"
            } else {
                state = "open"
            }
            try call.play(attempt, flow: flow, code: code, keys: keys)
            expected.append((attempt, state, wrongEntries))
        }
        for (attempt, state, wrongEntries) in expected {
            let found = try vendor.cluster.attempt(attempt)
            #expect(
                found.state == state && 3 - (found.tries_left ?? 0) <= wrongEntries,
                "\(attempt)"
            )
            let text = try vendor.cluster.get("/v1/attempts/\(attempt)", at: 1).text
            #expect(text.contains("fraud_reported_at") == (state == "rejected"), "\(attempt)")
        }
    }

    @Test(
        "an entry at a fallback URL is served as usual after the call's record has left memory",
        arguments: [false, true]
    )
    func evictedCall(hasSuccessor: Bool) throws {
        try withCluster(starts: false) { cluster in
            cluster.useDataFiles()
            let vendor = try Vendor("plivo", in: cluster) { $0 }
            try cluster.startAll()
            let body = #"{"flow":"login","challenge":{"digits":"482913"},"call":"CA-live"}"#
            let path = try cluster.open("va_first", at: 1, body: body).callbackPath + "&fallback=1"
            if hasSuccessor {
                try cluster.begin("va_second", code: "975310", #""call":"CA-live","#)
            }
            try cluster.addOutcomes(0..<100)
            if hasSuccessor { try cluster.cancel("va_first") }
            let isUnloaded = cluster.replicas.look(0) { $0.machine.isUnloaded(.call("CA-live")) }
            try #require(isUnloaded == true)
            let response = try vendor.send(.gathered("482913"), call: "CA-live", to: path)
            if hasSuccessor {
                // Both attempts were open at once, so the entry counts in neither, and the call goes on in the newer.
                #expect(response?.text.contains("/va_second?") == true)
                #expect(try cluster.attempt("va_second").tries_left == 3)
            } else {
                #expect(try cluster.attempt("va_first").state == "verified")
            }
        }
    }

    @Test("a retry at the fixed URL gets the gather")
    func retry() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(flows: "other: { kind: 'code' }")
            let fixed = Phone(cluster, "")
            try cluster.begin("va_1", Self.named)
            #expect(try fixed.post("", ["Digits": Self.pin]).passes)
            try cluster.begin("va_2", Self.named)
            #expect(try fixed.post("", ["Digits": Self.pin]).text.contains("<Gather"))
            #expect(try cluster.attempt("va_2").tries_left == 3)
            #expect(try cluster.log(1).contains("may be meant for another attempt"))
            #expect(try Phone(cluster, "va_2").post("", ["Digits": Self.pin]).passes)
        }
    }

    @Test(
        "another code from the IVR's own gather counts at once, and its retry gets the same bytes"
    )
    func otherCode() throws {
        try withCluster(starts: false) { cluster in
            try cluster.configureChecker()
            cluster.checker.service.handle = { $0.answer(right: true) }
            try cluster.start(flows: Self.flows)
            let fixed = Phone(cluster, "")
            try cluster.ask("va_1", flow: "pin", Self.named)
            #expect(try fixed.post("", ["Digits": Self.pin]).passes)
            try cluster.begin("va_2", code: "1357", Self.named)
            #expect(try fixed.post("", ["Digits": "1357"]).passes)
            try cluster.begin("va_3", code: "2468", Self.named)
            let wrong = try fixed.post("", ["Digits": "2222"])
            try cluster.begin("va_4")
            try Phone(cluster, "va_4").post()
            #expect(try fixed.post("", ["Digits": "2222"]).body == wrong.body)
        }
    }

    @Test(
        "dropped digits lead to the current step, and do not count once the other attempt has ended"
    )
    func droppedForGood() throws {
        try withCluster { cluster in
            for attempt in ["va_1", "va_2"] { try cluster.begin(attempt, Self.named) }
            let fixed = Phone(cluster, "")
            let first = try fixed.post("", ["Digits": "111111"])
            try cluster.cancel("va_1")
            #expect(try fixed.post("", ["Digits": "111111"]).body == first.body)
            try Phone(cluster, "va_2").post("?step=1", ["Digits": "222222"])
            #expect(try fixed.post("", ["Digits": Self.pin]).text.contains("va_2?step=2"))
        }
    }

    @Test("an erasure during the call does not let a retry count, and costs other calls nothing")
    func erasedMeanwhile() throws {
        try withCluster { cluster in
            let fixed = Phone(cluster, "")
            try cluster.begin("va_1", Self.named)
            #expect(try fixed.post("", ["Digits": Self.pin]).passes)
            #expect(try cluster.erase("attempts/va_1").status == 200)
            try cluster.begin("va_2", Self.named)
            #expect(try fixed.post("", ["Digits": Self.pin]).text.contains("<Gather"))
            try cluster.begin("va_3", #""call":"CA2","#)
            #expect(try Phone(cluster, "", call: "CA2").post("", ["Digits": Self.pin]).passes)
        }
    }

    @Test(
        "a fallback URL does not tell its attempt's outcome to the caller of a later one",
        arguments: ["plivo", "telnyx", "bandwidth"]
    )
    func unnamedFailure(platform: String) throws {
        try withCluster(starts: false) { cluster in
            let vendor = try Vendor(platform, in: cluster) { $0 }
            try cluster.startAll()
            let body = #"{"flow":"login","challenge":{"digits":"\#(Self.pin)"},"call":"CA1"}"#
            let path = try cluster.open("va_1", at: 1, body: body).callbackPath
            let fallback = try vendor.link(to: path + "&fallback=1")
            func fallBack() throws -> Response {
                try #require(try vendor.send(.gathered(Self.pin), call: "CA1", to: fallback, at: 1))
            }
            let outcome = try fallBack()
            #expect(try cluster.attempt("va_1").state == "verified")
            #expect(try fallBack().body == outcome.body)
            _ = try cluster.open("va_2", at: 1, body: body)
            let later = try fallBack()
            #expect(later.status == 200 && later.body != outcome.body)
            #expect(later.text.contains("va_2") == (platform == "plivo"))
            #expect(try cluster.attempt("va_2").state == "open")
        }
    }

    @Test("a PIN that is first delivered after its attempt has ended does not verify the next one")
    func overtaken() throws {
        try withCluster { cluster in
            try cluster.begin("va_1", Self.named)
            try cluster.cancel("va_1")
            try cluster.begin("va_2", Self.named)
            #expect(try Phone(cluster, "").post("", ["Digits": Self.pin]).text.contains("<Gather"))
        }
    }

    @Test(
        "an outbound call's fallback URL names its first attempt, but serves the one that has failed"
    )
    func fallbackOfFirstAttempt() throws {
        try withCluster { cluster in
            for attempt in ["va_1", "va_2"] {
                try cluster.begin(attempt, Self.named)
                try Phone(cluster, attempt).post()
            }
            func fallBack(from path: String) throws -> Response {
                let failed = "http://127.0.0.1:8101/v1/callbacks/twilio" + path
                return try Phone(cluster, "va_1", at: 2).post(
                    "?fallback=1",
                    ["ErrorCode": "11200", "ErrorUrl": failed, "Digits": Self.pin]
                )
            }
            #expect(try fallBack(from: "").text.contains("va_2?step=1"))
            #expect(try fallBack(from: "/va_2?step=1").passes)
            #expect(try cluster.attempt("va_1").state == "open")
        }
    }
}
