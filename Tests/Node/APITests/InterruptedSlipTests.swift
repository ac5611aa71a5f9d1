@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("the fraud digit in a call that cannot be asked again")
struct InterruptedSlipTests {
    /// What a caller keys in, and whether Twilio says that `#` has ended it.
    struct Entry: Sendable {
        let digits: String
        let finishedOnKey: String
        let reports: Bool
    }

    private static let entries = [
        Entry(digits: "9", finishedOnKey: "", reports: false),
        Entry(digits: "9", finishedOnKey: "#", reports: true),
        Entry(digits: "99", finishedOnKey: "", reports: true),
    ]

    private func withCall(_ scenario: (VirtualCluster, Phone) throws -> Void) throws {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 1000",
            starts: false
        ) { cluster in
            try cluster.start(
                flows:
                    "locking: { kind: 'code', full_prompt: true, fraud_key: '9', fraud_lock_seconds: 86400, expires_in: 60 }"
            )
            _ = try cluster.open(
                "va_1",
                at: 1,
                body: #"{"flow":"locking","subject":"ann","challenge":{"generate":true}}"#
            )
            let phone = Phone(cluster, "va_1")
            try phone.post()
            try scenario(cluster, phone)
        }
    }

    private func press(_ entry: Entry, on phone: Phone) throws {
        try phone.post("?step=1", ["Digits": entry.digits, "FinishedOnKey": entry.finishedOnKey])
    }

    private func expect(_ reports: Bool, in cluster: VirtualCluster) throws {
        cluster.replicas.run(for: .seconds(3))
        #expect(try cluster.subject("ann").locked == reports)
        #expect(
            try cluster.get("/v1/attempts/va_1", at: 1).text.contains("unconfirmed_fraud_at")
                != reports
        )
    }

    @Test("in an outage, however long, only a slip is unconfirmed", arguments: entries, [5, 120])
    func outage(entry: Entry, seconds: Int) throws {
        try withCall { cluster, phone in
            for node in [2, 3] { cluster.kill(node) }
            cluster.replicas.run(for: .seconds(3))
            try press(entry, on: phone)
            #expect(phone.document.isHold)
            cluster.replicas.run(for: .seconds(seconds))
            for node in [2, 3] { try cluster.start(node) }
            try cluster.awaitReady()
            try expect(entry.reports, in: cluster)
            guard !entry.reports, seconds < 60 else { return }
            #expect(try phone.follow().text.contains("<Gather"))
            try phone.post("?step=2", ["Digits": "9", "FinishedOnKey": ""])
            try expect(true, in: cluster)
        }
    }

    @Test(
        "a node that does not know the attempt passes on how the entry has ended",
        arguments: zip(entries.prefix(2), ["482913", "982913"])
    )
    func unknownFlow(entry: Entry, code: String) throws {
        try withCall { cluster, _ in
            try cluster.replicas.elect(0)
            cluster.replicas.cutOff(2)
            let body = #"{"flow":"locking","subject":"bob","challenge":{"digits":"\#(code)"}}"#
            _ = try cluster.open("va_2", at: 1, body: body)
            let phone = Phone(cluster, "va_2", call: "CA2")
            try phone.post()
            phone.node = 3
            try press(entry, on: phone)
            #expect(phone.document.isHold)
            try Phone(cluster, "va_2", call: "CA2").post(
                Phone.query(of: phone.document.redirect ?? "")
            )
            #expect(try cluster.subject("bob").locked == entry.reports)
        }
    }

    @Test("after a cancel, only a slip is unconfirmed", arguments: entries)
    func cancel(entry: Entry) throws {
        try withCall { cluster, phone in
            try cluster.cancel("va_1")
            try press(entry, on: phone)
            try expect(entry.reports, in: cluster)
        }
    }

    @Test("after any other decision, it reports", arguments: ["verified", "rejected", "expired"])
    func decided(state: String) throws {
        try withCall { cluster, phone in
            if state == "expired" {
                cluster.replicas.run(for: .seconds(61))
            } else {
                try cluster.report("va_1", #"{"event":"outcome","outcome":"\#(state)"}"#)
            }
            try press(Self.entries[0], on: phone)
            try expect(true, in: cluster)
        }
    }
}
