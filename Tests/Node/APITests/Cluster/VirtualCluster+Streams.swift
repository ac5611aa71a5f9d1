@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing
import Verification

/// An item of any of the three streams.
struct StreamItem: Decodable, Equatable {
    let attempt, flow: String
    let type, state, claimed, reason, cause, region: String?
}

extension VirtualCluster {
    /// Lets the intakes drain first; `path` follows `/v1/`.
    func items(_ path: String, at node: Int = 1) throws -> [StreamItem] {
        struct Page: Decodable { let items: [StreamItem] }
        replicas.run(for: .seconds(1))
        return try (decode(get("/v1/\(path)", at: node)) as Page).items
    }

    /// Founds the cluster at the previous release's level, and then runs this release on every node.
    func startBeforeFinish(flows: String) throws {
        supportedLevel = .floor
        try start(flows: flows)
        supportedLevel = .newest
        try startAll()
    }

    func finishUpgrade() throws {
        try eventually("the upgrade is finished", on: clock) {
            let token = document.tokens.operate
            return try send("POST", "/v1/cluster/upgrade", at: 1, token: token).status == 200
        }
        try awaitReady()
        replicas.run(for: .seconds(1))
    }

    @discardableResult
    func reportOutcome(
        _ attempt: String,
        _ outcome: String,
        reason: String? = nil,
        key: String? = nil,
        at node: Int = 1
    ) throws -> Response {
        let reason = reason.map { #","reason":"\#($0)""# } ?? ""
        let body = #"{"event":"outcome","call":"c","outcome":"\#(outcome)"\#(reason)}"#
        return try report(attempt, body, key: key, at: node)
    }
}
