@testable import TestSupport
@testable import VirtualNodes
import Digest
import HTTP
import Testing

/// One node with Bandwidth, its token endpoint and a spare carrier.
private final class OAuthRig {
    private struct Attempt: Decodable {
        struct Dial: Decodable { var status: String, carrier: String?, detail: String? }
        var dials: [Dial]
    }

    var issuer: VirtualService
    let bandwidth: VirtualService
    private let spare: VirtualService
    private let cluster: VirtualCluster
    private var count = 1000

    init(_ cluster: VirtualCluster) throws {
        self.cluster = cluster
        (issuer, bandwidth, spare) = (
            cluster.carrier(nil), cluster.carrier(201), cluster.carrier(201)
        )
        try cluster.configure([bandwidth, spare])
        try cluster.edit(cluster.configuration(of: 1)) {
            $0.replacingFirst(
                "provider: 'twilio'",
                with: "provider: 'bandwidth', token_url: '\(issuer.api)/token'"
            )
        }
        try cluster.edit(cluster.secretsFile) {
            $0.replacing(
                "username: 'AC1', password: 'carrier-password-0'",
                with: "client_id: 'id', client_secret: 'hidden-1'"
            ).replacing(
                "vxml:",
                with:
                    "bandwidth: { accounts: [{ username: 'v', passwords: ['bandwidth-password'] }] }, vxml:"
            )
        }
        try cluster.start(1)
        try cluster.awaitReady()
    }

    func issue(_ token: String, seconds: Int = 3600) {
        issuer.answer(200, #"{"access_token":"hidden-\#(token)","expires_in":\#(seconds)}"#)
    }

    func open() throws -> String {
        count += 1
        let body =
            #"{"flow":"login","challenge":{"digits":"482913"},"dial":{"to":"+1202555\#(count)"}}"#
        try eventually("the attempt is open", on: cluster.clock) {
            try cluster.open("va_\(count)", at: 1, body: body).status < 300
        }
        return "va_\(count)"
    }

    /// Waits until a call is placed, and returns each dial's detail or else its carrier.
    @discardableResult
    func dial(_ opened: String? = nil) throws -> [String] {
        let attempt = try opened ?? open()
        return try eventually("a call is placed", on: cluster.clock) { () throws -> [String]? in
            let shown: Attempt = try cluster.decode(cluster.get("/v1/attempts/\(attempt)", at: 1))
            return shown.dials.last?.status == "placed"
                ? shown.dials.compactMap { $0.detail ?? $0.carrier } : nil
        }
    }
}

@Suite("a carrier's OAuth token")
struct OAuthTests {
    @Test("dials share a token until a 401 or a new secret, which goes only to its own address")
    func sharing() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let rig = try OAuthRig(cluster)
            rig.issue("a")
            for attempt in try (1...3).map({ _ in try rig.open() }) {
                #expect(try rig.dial(attempt) == ["c0"])
            }
            #expect(rig.issuer.requests == [["grant_type": "client_credentials"]])

            try cluster.reload(1)
            rig.issue("b")
            rig.bandwidth.answer(401, "{}")
            #expect(try rig.dial() == ["status 401: the credentials were refused", "c1"])
            rig.bandwidth.answer(201, "{}")
            try rig.dial()

            rig.issue("c", seconds: 0)
            try cluster.edit(cluster.secretsFile) { $0.replacing("hidden-1", with: "hidden-2") }
            try cluster.reload(1)
            try rig.dial()

            try cluster.edit(cluster.secretsFile) { $0.replacing("hidden-2", with: "hidden-3") }
            let old = exchange(&rig.issuer, with: cluster.carrier(nil))
            rig.issue("d")
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing(old.api, with: rig.issuer.api)
            }
            try cluster.reload(1)
            try rig.dial()
            #expect(rig.bandwidth.authorizations == "aaaabcd".map { "Bearer hidden-\($0)" })
            let logins = [1, 1, 2, 3].map {
                "Basic " + Base64.string(Array("id:hidden-\($0)".utf8))
            }
            #expect(old.authorizations == logins.dropLast())
            #expect(rig.issuer.authorizations == [logins[3]])
            #expect(try !cluster.log(1).contains("hidden"))
        }
    }

    @Test("an attempt that is cancelled while its dial waits for the token rings nobody")
    func cancelled() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let rig = try OAuthRig(cluster)
            let attempt = try rig.open()
            try eventually("the dial is claimed", on: cluster.clock) {
                try cluster.get("/v1/attempts/\(attempt)", at: 1).text.contains(
                    #""carrier":"c0""#
                )
            }
            #expect(try cluster.report(attempt, #"{"event":"cancel"}"#, at: 1).status == 200)
            rig.issue("a")
            rig.issuer.handle(rig.issuer.exchanges[0])
            #expect(try rig.dial() == ["c0"] && rig.bandwidth.requests.count == 1)
        }
    }

    @Test("without a token the next carrier calls, but a failed early renewal costs no call")
    func failures() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let rig = try OAuthRig(cluster)
            #expect(try rig.dial() == ["no OAuth token: timed out", "c1"])
            rig.issuer.answer(401, #"{"error":"hidden-1"}"#)
            #expect(
                try rig.dial() == [
                    "no OAuth token: status 401: the credentials were refused", "c1",
                ]
            )
            #expect(rig.bandwidth.requests.isEmpty)

            rig.issue("a", seconds: 4)
            try rig.dial()
            rig.issuer.answer(503, "{}")
            try eventually("the token is renewed", on: cluster.clock) { () throws -> Bool in
                #expect(try rig.dial() == ["c0"])
                return rig.issuer.requests.count > 4
            }
            #expect(try !cluster.log(1).contains("hidden"))
        }
    }
}
