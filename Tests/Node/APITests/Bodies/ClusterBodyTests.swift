import NodeCore
import Testing

@Suite("the bodies about the cluster")
struct ClusterBodyTests {
    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test("the cluster's body says null for what is not known")
    func cluster() {
        var known = ClusterBody.Node(
            node: 1,
            region: "us-east",
            role: "follower",
            disk: "reserve",
            commitIndex: 42,
            appliedIndex: 41,
            isReachable: true,
            roundTripMilliseconds: 0.1,
            http: "http://127.0.0.1:8101"
        )
        var silent = ClusterBody.Node(
            node: 2,
            region: "eu-west",
            role: "unknown",
            commitIndex: nil,
            appliedIndex: nil,
            isReachable: false,
            roundTripMilliseconds: nil,
            http: "http://127.0.0.1:8102"
        )
        known.condition = "healthy"
        known.directory = "00ff"
        known.starts = 3
        known.certificates = [.init(use: "ca", expiresAt: 1_795_456_326_000)]
        known.intake = ClusterBody.Intake(records: 2, bytes: 340, oldestSeconds: 7)
        known.clockCorrectionMilliseconds = -3_600_250
        known.missingEntries = 12
        silent.refused = "its directory was emptied"
        var body = ClusterBody(
            leader: nil,
            term: 4,
            node: 1,
            retention: .init(detailsSeconds: 34_560_000, forgetAfterSeconds: nil),
            nodes: [known, silent]
        )
        body.bestLeader = 2
        body.cluster = "bank"
        body.links = [
            .init(from: 1, to: 2, isUp: true, roundTripMilliseconds: 0.4),
            .init(from: 2, to: 1, isUp: nil, roundTripMilliseconds: nil),
        ]
        body.configuration = ["peers": "0a", "cluster": "0b"]
        body.bestDecisionMilliseconds = 112.333
        #expect(
            text(body.bytes)
                == #"{"leader":null,"term":4,"node":1,"level":1,"best_leader":2,"decision_ms":null,"best_decision_ms":112.333,"election_timeout_ms":null,"retention":{"details_seconds":34560000,"forget_after_seconds":null},"nodes":[{"node":1,"region":"us-east","role":"follower","disk":"reserve","commit_index":42,"applied_index":41,"reachable":true,"round_trip_ms":0.100,"http":"http://127.0.0.1:8101","condition":"healthy","directory":"00ff","starts":3,"refused":null,"intake":{"records":2,"bytes":340,"oldest_seconds":7},"clock_correction_ms":-3600250,"log_missing_entries":12,"version":null,"supported_level":null,"certificates":[{"use":"ca","expires_at":"2026-11-23T17:52:06.000Z"}]},{"node":2,"region":"eu-west","role":"unknown","disk":null,"commit_index":null,"applied_index":null,"reachable":false,"round_trip_ms":null,"http":"http://127.0.0.1:8102","condition":"unknown","directory":null,"starts":null,"refused":"its directory was emptied","intake":null,"clock_correction_ms":null,"log_missing_entries":null,"version":null,"supported_level":null,"certificates":null}],"configuration":{"cluster":"0b","peers":"0a"},"cluster":"bank","links":[{"from":1,"to":2,"up":true,"round_trip_ms":0.400},{"from":2,"to":1,"up":null,"round_trip_ms":null}],"findings":[]}"#
        )
    }
}
