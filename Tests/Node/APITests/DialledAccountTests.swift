@testable import TestSupport
@testable import VirtualNodes
import CallPlayback
import Client
import HTTP
import Providers
import Testing
import Verification

@Suite("only the account that placed a call can act as it")
struct DialledAccountTests {
    private let placed = #"{"sid":"CA1"}"#

    @Test(
        "another account or platform is refused, also at the dial's own URL",
        arguments: ["twilio", "signalwire"]
    )
    func otherSender(platform: String) throws {
        try withCluster(starts: false) { cluster in
            let vendor = try Vendor(platform, in: cluster) {
                platform == "twilio" ? Vendor.twilioEntry($0) : $0
            }
            let carrier = cluster.carrier(201, placed)
            try cluster.configure([carrier])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["placed"], [])
            let phone = Phone(cluster, "va_1")
            try phone.post(carrier.query(0))
            func expectRefusals() throws {
                let requests: [(CallEvent.Kind, String)] = [
                    (.first, "/va_1" + carrier.query(0)), (.first, "/va_1"), (.first, ""),
                    (.gathered("482913"), "/va_1?step=1"), (.redirect, "/va_1?poll=1"),
                    (.status(.ended(.completed)), "/va_1"),
                ]
                for (kind, path) in requests {
                    #expect(
                        try vendor.send(kind, call: "CA1", to: path, at: 2)?.status == 403,
                        "\(path)"
                    )
                }
            }
            _ = try cluster.attempt("va_1", at: 2)
            try expectRefusals()
            #expect(try phone.press("482913").passes)
            // Now a repeat or a poll would have the proof.
            try expectRefusals()
            #expect(try cluster.timeline("va_1", at: 1).entries.count == 4)
            _ = try cluster.logLines("reason=call_of_other_account", at: 2)
            #expect(try vendor.send(.first, call: "CA9", to: "/va_1")?.status == 200)
        }
    }

    @Test("a node that has not heard of the dial cannot let another account in")
    func lateNode() throws {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 2000",
            starts: false
        ) { cluster in
            let vendor = try Vendor("twilio", in: cluster) { Vendor.twilioEntry($0) }
            try cluster.configure([cluster.carrier(201, placed)])
            try cluster.startAll()
            cluster.kill(3)
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["placed"], [])
            for node in [1, 2] { cluster.kill(node) }
            try cluster.start(3)
            #expect(
                try vendor.send(.gathered("482913"), call: "CA1", to: "/va_1?step=1", at: 3)?.isHold
                    == true
            )
            #expect(try cluster.hasMetric("verdict_intake_records 1", at: 3))
            for node in [1, 2] { try cluster.start(node) }
            try eventually("the intake is empty", on: cluster.clock) {
                try cluster.hasMetric("verdict_intake_records 0", at: 3)
            }
            #expect(try cluster.timeline("va_1", at: 3).entries.count == 2)
        }
    }

    @Test("a call outlasts a failover, a rotated token, the removal of its carrier and a restart")
    func ownAccount() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let vendor = try Vendor("twilio", in: cluster) { Vendor.twilioEntry($0) }
            let (main, spare) = (cluster.carrier(401), cluster.carrier(201, placed))
            try cluster.configure([main, spare])
            let token = try #require(
                try cluster.text(of: cluster.secretsFile).firstMatch(
                    of: /account_tokens: .*?secrets: \["(\w+)"/
                )
            ).1
            try cluster.edit(cluster.secretsFile) {
                $0.replacing(
                    "c1: { account: 'AC1'",
                    with: "c1: { account: '\(Vendor.twilioAccount)'"
                )
            }
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["refused", "placed"], [])
            #expect(
                try vendor.send(.first, call: "CA1", to: "/va_1" + spare.query(0))?.status == 200
            )

            try cluster.edit(cluster.secretsFile) {
                $0.replacing(token, with: "rotated-token-0001")
            }
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing(/\{ name: 'c1'.*?\}/, with: "")
            }
            try cluster.startAll()
            var entry = TwilioCallback.gathered("482913")
            entry.form[1].1 = "CA1"
            #expect(
                try cluster.twilio(entry, of: "va_1", at: 1, secret: "rotated-token-0001").passes
            )
        }
    }

    @Test(
        "at Bandwidth, whose carrier names no account, a dialled call needs its URL's token",
        arguments: [false, true]
    )
    func unnamedAccounts(hasOther: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let vendor = try Vendor("bandwidth", in: cluster) {
                hasOther
                    ? $0.replacingFirst(
                        "[{",
                        with: "[{ username: 'own', passwords: ['bandwidth-secret-1'] }, {"
                    ) : $0
            }
            try cluster.configure([cluster.carrier(201, #"{"callId":"CA1"}"#)])
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing(
                    "provider: 'twilio',",
                    with: "provider: 'bandwidth', application: 'a',"
                )
            }
            try cluster.edit(cluster.secretsFile) {
                $0.replacing(/username: 'AC1', password: '.*?'/, with: "token: 'carrier-token'")
            }
            try cluster.startAll()
            let path = try cluster.dial("va_1").callbackPath
            try cluster.awaitDials(["placed"], [])
            #expect(try vendor.send(.first, call: "CA1", to: path)?.status == 200)
            #expect(try vendor.send(.first, call: "CA1", to: "")?.status == 403)
        }
    }

    @Test("no phone rings for a flow whose callbacks would be refused")
    func limitedCarrier() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (limited, open) = (cluster.carrier(201), cluster.carrier(201))
            _ = try Vendor("twilio", in: cluster) { Vendor.twilioEntry($0, "flows: ['otp']") }
            try cluster.configure([limited, open])
            try cluster.edit(cluster.secretsFile) {
                $0.replacing(
                    "c0: { account: 'AC1'",
                    with: "c0: { account: '\(Vendor.twilioAccount)'"
                )
            }
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing("'c1',", with: "'c1', prefixes: ['+1500'],")
            }
            try cluster.startAll()
            #expect(
                try cluster.dial("va_0", "+12025550101").problem?.name == "destination-not-allowed"
            )
            _ = try cluster.dial("va_1")
            _ = try cluster.dial("va_2", flow: "otp")
            #expect(try cluster.awaitDials(["placed"], []).dials[0].carrier == "c1")
            #expect(try cluster.awaitDials(["placed"], of: "va_2", []).dials[0].carrier == "c0")
        }
    }
}
