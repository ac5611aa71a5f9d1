@testable import TestSupport
@testable import VirtualNodes
import CallPlayback
import HTTP
import Providers
import Testing
import Verification

@Suite("a callback that arrives long after it was signed")
struct LateCallbackTests {
    private static let platforms = ["jambonz", "telnyx", "vonage"]
    private static let end = CallEvent.Kind.status(.ended(.completed))
    private static let body =
        #"{"flow":"login","expires_in":86400,"call":"c1","challenge":{"generate":true}}"#

    private func withVendor(_ platform: String, _ scenario: (VirtualCluster, Vendor) throws -> Void)
        throws
    {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 2000",
            starts: false
        ) { cluster in
            let vendor = try Vendor(platform, in: cluster) { $0 }
            cluster.useDataFiles()
            try cluster.startAll()
            try scenario(cluster, vendor)
        }
    }

    @Test(
        "counts hours later, also at the fixed URL and for a record on disk",
        arguments: platforms,
        [false, true]
    )
    func counts(platform: String, isAtFixedURL: Bool) throws {
        try withVendor(platform) { cluster, vendor in
            let own = try cluster.open("va_1", at: 1, body: Self.body).callbackPath
            let signedAt = cluster.replicas.wall(0).milliseconds - 290_000
            try cluster.cancel("va_1")
            try cluster.addOutcomes(10..<40)
            try cluster.restart(afterSeconds: 5 * 3600)
            let path = isAtFixedURL ? "" : own
            let response = try vendor.send(
                Self.end,
                call: "c1",
                to: path,
                at: 2,
                signedAt: signedAt
            )
            #expect(try response?.status == 200 && cluster.hasRecorded("c1", in: "va_1"))
        }
    }

    @Test(
        "is refused if it was signed long before the open, or in the future",
        arguments: platforms,
        [-310_000, 310_000 as Int64]
    )
    func refused(platform: String, offset: Int64) throws {
        try withVendor(platform) { cluster, vendor in
            let own = try cluster.open("va_1", at: 1, body: Self.body).callbackPath
            let signedAt = UInt64(Int64(cluster.replicas.wall(0).milliseconds) + offset)
            for path in [own, ""] {
                for kind in [Self.end, .first] {
                    let response = try vendor.send(
                        kind,
                        call: "c1",
                        to: path,
                        at: 2,
                        signedAt: signedAt
                    )
                    #expect(response?.status == 403)
                    #expect(response?.text.contains("timestamp_out_of_tolerance") == true)
                }
            }
            #expect(try !cluster.hasRecorded("c1", in: "va_1"))
        }
    }

    @Test("is neither queued nor held by a node that cannot know its attempt", arguments: platforms)
    func behind(platform: String) throws {
        try withVendor(platform) { cluster, vendor in
            cluster.replicas.cutOff(2)
            _ = try cluster.leader(accordingTo: [1, 2], besides: 3)
            let path = try cluster.open("va_1", at: 1, body: Self.body).callbackPath
            let openedAt = cluster.replicas.wall(0).milliseconds
            cluster.replicas.run(for: .seconds(70))
            func status(_ kind: CallEvent.Kind, _ call: String, _ age: UInt64) throws -> Int? {
                try vendor.send(kind, call: call, to: path, at: 3, signedAt: openedAt - age)?.status
            }
            for kind in [Self.end, .first] { #expect(try status(kind, "replayed", 600_000) == 503) }
            #expect(try status(Self.end, "recent", 0) == 200)
            cluster.replicas.heal()
            try eventually("the node has caught up", on: cluster.clock) {
                try status(Self.end, "late", 240_000) == 200
            }
            #expect(try status(Self.end, "replayed", 600_000) == 403)
            let calls = try ["recent", "late", "replayed"].map {
                try cluster.hasRecorded($0, in: "va_1")
            }
            #expect(calls == [true, true, false])
        }
    }
}
