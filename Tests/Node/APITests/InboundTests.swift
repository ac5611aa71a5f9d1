@testable import TestSupport
@testable import VirtualNodes
import FoundationEssentials
import HTTP
import Providers
import Testing

/// A call to an inbound number; it resolves each URL against the one before, as a platform does.
private final class InboundCall {
    static let fixedPath = "/v1/callbacks/twilio"
    static let completed = [
        "CallStatus": "completed", "CallbackSource": "call-progress-events", "SequenceNumber": "0",
    ]

    private let cluster: VirtualCluster
    private let call: String
    private(set) var url = ""
    private(set) var document = Response(status: 0)

    init(_ cluster: VirtualCluster, _ call: String) { (self.cluster, self.call) = (cluster, call) }

    @discardableResult
    func post(
        _ target: String = InboundCall.fixedPath,
        _ fields: [String: String] = [:],
        at node: Int = 1,
        secret: String? = nil
    ) throws -> Response {
        url = try cluster.member(node).public + target
        let standard = ["AccountSid": "AC1", "CallSid": call, "CallStatus": "in-progress"]
        let form = standard.merging(fields) { $1 }.map { ($0.key, $0.value) }
        let signature = TwilioSignature.sign(
            url: url,
            form: form,
            authToken: secret ?? cluster.document.providers.twilio.secret
        )
        document = try cluster.send(
            "POST",
            target,
            at: node,
            token: nil,
            headers: [
                ("Content-Type", "application/x-www-form-urlencoded"),
                ("X-Twilio-Signature", signature),
            ],
            body: form.map { "\($0.0)=\($0.1.replacing("&", with: "%26"))" }.joined(separator: "&")
        )
        return document
    }

    /// Twilio's request to the fallback URL after `failed` gave no document.
    func fallBack(
        from failed: String,
        to target: String = InboundCall.fixedPath,
        digits: String? = nil
    ) throws
        -> Response
    {
        var fields = ["ErrorCode": "11200", "ErrorUrl": failed]
        fields["Digits"] = digits
        return try post(target, fields, at: 2)
    }

    /// The absolute URL of the last document's gather.
    func action() throws -> String {
        let match = try #require(
            document.text.firstMatch(of: /action="([^"]*)"/),
            "\(document.text)"
        )
        return try resolve(String(match.1))
    }

    @discardableResult
    func press(_ digits: String) throws -> Response { try request(action(), ["Digits": digits]) }

    @discardableResult
    func follow() throws -> Response {
        let next = try #require(document.redirect, "\(document.text)")
        return try request(resolve(next), [:])
    }

    private func resolve(_ reference: String) throws -> String {
        try #require(URL(string: reference, relativeTo: URL(string: url))).absoluteString
    }

    private func request(_ url: String, _ fields: [String: String]) throws -> Response {
        let node = try #require(cluster.document.nodes.first { url.hasPrefix($0.public + "/") })
        return try post(String(url.dropFirst(node.public.count)), fields, at: node.node)
    }
}

@Suite("inbound numbers")
struct InboundTests {
    private static let timers = VirtualCluster.quickTimers + ", request_hold_ms: 600"
    private static let named = #""call":"CA1","#

    @Test("a call is served at the fixed URL, and a retry gets the same bytes at either URL")
    func served() throws {
        try withCluster { cluster in
            try cluster.begin("va_1", Self.named)
            let caller = InboundCall(cluster, "CA1")
            let first = try caller.post(at: 3)
            let retry = try Phone(cluster, "va_1", at: 2).post()
            #expect(retry.body == first.body && retry.disposition == "repeated")
            #expect(try caller.press("000000").text.contains("not right"))
            #expect(try caller.follow().text.contains("<Gather"))
            #expect(try caller.press(VirtualCluster.digits).passes)

            #expect(
                try caller.post(InboundCall.fixedPath, InboundCall.completed).text
                    == "<Response/>"
            )
            let events = try cluster.callbacks("va_1", count: 4).map(\.event)
            #expect(events == ["answered", "digits", "digits", "ended"])

            // A callback ties its call to the attempt too.
            try cluster.begin("va_2")
            let tied = try Phone(cluster, "va_2", call: "CA2").post()
            let second = InboundCall(cluster, "CA2")
            #expect(try second.post(at: 2).body == tied.body)
            #expect(try second.press(VirtualCluster.digits).passes)
        }
    }

    @Test("the signature comes first, and an unknown call gets 404 or the apology")
    func unknown() throws {
        try withCluster { cluster in
            try cluster.begin("va_1", Self.named)
            for call in ["CA1", "CA2"] {
                #expect(try InboundCall(cluster, call).post(secret: "wrong").status == 403)
            }
            try cluster.awaitLog("callback signature refused", at: 1)
            let caller = InboundCall(cluster, "CA2")
            #expect(try caller.post("/v1/callbacks/other").problem?.name == "unknown-provider")
            #expect(try caller.post().problem?.name == "unknown-attempt")
            #expect(try caller.post(InboundCall.fixedPath, InboundCall.completed).status == 404)
            let apology = try caller.fallBack(from: "https://bank.example/ivr")
            #expect(
                apology.status == 200 && apology.text.hasSuffix("</Say><Hangup/></Response>")
            )
            #expect(try cluster.timeline("va_1", at: 1).entries.count == 1)
        }
    }

    @Test("a fallback request goes on at the failed step, whichever forms the two URLs have")
    func fallback() throws {
        try withCluster { cluster in
            var number = 0
            for startsFixed in [true, false] {
                for fallsToFixed in [true, false] {
                    number += 1
                    let (fixed, own) = (
                        InboundCall.fixedPath, InboundCall.fixedPath + "/va_\(number)"
                    )
                    try cluster.begin("va_\(number)", #""call":"CA\#(number)","#)
                    let caller = InboundCall(cluster, "CA\(number)")
                    let target = fallsToFixed ? fixed : own
                    let first = try caller.post(startsFixed ? fixed : own)
                    let (voiceURL, action) = (caller.url, try caller.action())
                    let wrong = try caller.press("000000")
                    #expect(try caller.fallBack(from: voiceURL, to: target).body == first.body)
                    let again = try caller.fallBack(from: action, to: target, digits: "000000")
                    #expect(again.body == wrong.body && again.disposition == "repeated")
                    #expect(try caller.press(VirtualCluster.digits).passes)
                    for failed in [Phone.verifiedTarget, action.replacing("va_", with: "xa_")] {
                        let end = try caller.fallBack(from: failed, to: target)
                        #expect(end.text.hasSuffix("</Say><Hangup/></Response>"))
                    }
                }
            }
        }
    }

    @Test("without a quorum an unknown call is held, and goes on when there is one")
    func held() throws {
        try withCluster(timers: Self.timers) { cluster in
            try missOpen(cluster)
            for node in [1, 2] { cluster.kill(node) }
            try startNode3(cluster)
            let caller = InboundCall(cluster, "CA1")
            #expect(
                try caller.post(InboundCall.fixedPath, InboundCall.completed, at: 3).status
                    == 503
            )
            let digits = ["Digits": VirtualCluster.digits]
            #expect(try caller.post(InboundCall.fixedPath + "?step=1", digits, at: 3).isHold)
            #expect(!caller.document.text.contains(VirtualCluster.digits))
            #expect(try caller.follow().isHold)
            for node in [1, 2] { try cluster.start(node) }
            try eventually("the call is asked for the code", on: cluster.clock) {
                try !caller.follow().isHold
            }
            try caller.press(VirtualCluster.digits)
            try eventually("the call passes", on: cluster.clock) {
                try caller.document.passes || caller.follow().passes
            }
        }
    }

    @Test("a node that is cut off moves an unknown call to a ready node")
    func moved() throws {
        try withCluster(timers: Self.timers) { cluster in
            try missOpen(cluster)
            try cluster.edit(cluster.configuration(of: 3)) {
                $0.replacing("peer: \"127.0.0.1", with: "peer: \"127.0.0.2")
            }
            try startNode3(cluster)
            let caller = InboundCall(cluster, "CA1")
            #expect(try caller.post(at: 3).isHold)
            try eventually("the call is asked for the code", on: cluster.clock) {
                try !caller.follow().isHold
            }
            #expect(caller.document.text.contains("<Gather"))
            #expect(try !caller.url.hasPrefix(cluster.member(3).public))
        }
    }

    /// Opens the call's attempt while node 3 is down.
    private func missOpen(_ cluster: VirtualCluster) throws {
        cluster.kill(3)
        let body = "{" + Self.named + VirtualCluster.openBody.dropFirst()
        try eventually("the attempt is open", on: cluster.clock) {
            try cluster.open("va_1", at: 1, body: body).status < 300
        }
    }

    private func startNode3(_ cluster: VirtualCluster) throws {
        try cluster.start(3)
    }

}
