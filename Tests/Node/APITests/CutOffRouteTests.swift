@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Raft
import Testing
import Verification

/// What a route must do at a node that knows that it is cut off.
private struct Decision {
    var target: String
    var method = "GET"
    var body: String?
    var status: Int

    static func answers(_ target: String, _ status: Int = 200) -> Decision {
        Decision(target: target, status: status)
    }

    static func refuses(_ target: String) -> Decision { answers(target, 503) }

    static func post(_ target: String, _ body: String? = nil, status: Int = 503) -> Decision {
        Decision(target: target, method: "POST", body: body, status: status)
    }

    /// A new route does not compile until it has its decisions here.
    ///
    /// `va_0` and `va_1` are verified, and `va_open` is open. The node is number 1.
    static func all(for route: RouteKind) -> [Decision] {
        let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"482913"}"#
        let member = #"{"node":4,"region":"r","peer":"127.0.0.1:9104","http":"127.0.0.1:8104"}"#
        return switch route {
        case .openAttempt:
            [
                .post("/v1/attempts/va_new", VirtualCluster.openBody),
                .post("/v1/attempts/va_open", VirtualCluster.openBody, status: 200),
            ]
        case .showAttempt:
            [
                .answers("/v1/attempts/va_0"), .answers("/v1/attempts/va_0?wait=10"),
                .answers("/v1/attempts/va_open?consistency=local"),
                .refuses("/v1/attempts/va_open"), .refuses("/v1/attempts/va_open?wait=10"),
                .refuses("/v1/attempts/va_open?consistency=local&wait=10"),
                .refuses("/v1/attempts/va_new"),
            ]
        case .callback:
            [
                .post("/v1/attempts/va_0/callbacks", digits, status: 200),
                .post("/v1/attempts/va_0/callbacks", #"{"event":"ended","call":"c"}"#, status: 200),
                .post("/v1/attempts/va_open/callbacks", digits),
                .post("/v1/attempts/va_open/callbacks", #"{"event":"poll","call":"c"}"#),
                .post("/v1/attempts/va_new/callbacks", #"{"event":"cancel"}"#),
            ]
        // `CutOffCallTests` plays these: a platform's call is held, moved or queued.
        case .platformCallback, .inboundCallback: []
        case .timeline:
            [
                .refuses("/v1/attempts/va_0/timeline"),
                .answers("/v1/attempts/va_0/timeline?consistency=local"),
            ]
        case .dial: [.post("/v1/attempts/va_new/dials")]
        case .feed:
            [
                .answers("/v1/feed"), .answers("/v1/feed?after=0&wait=10"),
                .answers("/v1/feed?order=desc&before=2"), .answers("/v1/feed?order=desc"),
                .refuses("/v1/feed?after=1"), .refuses("/v1/feed?after=1&wait=10"),
                .refuses("/v1/feed?after=2"),
            ]
        case .alerts, .disputes:
            ["", "?wait=10", "?order=desc"].map { .refuses(route.template + $0) }
        case .findAttempts: [.refuses("/v1/attempts?call=c")]
        case .summary: [.refuses("/v1/summary")]
        case .showSubject: [.refuses("/v1/subjects/ann")]
        case .unlockSubject: [.post("/v1/subjects/ann/unlock")]
        case .eraseSubject: [.post("/v1/subjects/ann/erase")]
        case .eraseAttempt: [.post("/v1/attempts/va_0/erase")]
        // No checkpoint has been signed since `va_1` was decided.
        case .evidence:
            [.answers("/v1/attempts/va_0/evidence"), .refuses("/v1/attempts/va_1/evidence")]
        case .checkpoint: [.answers("/v1/checkpoint")]
        case .checkpointKeys: [.answers("/v1/checkpoint/keys")]
        case .consistency:
            [
                .answers("/v1/checkpoint/consistency?from=1&to=2"),
                .refuses("/v1/checkpoint/consistency?from=1&to=3"),
            ]
        case .webhooks: [.answers("/v1/webhooks")]
        case .replayWebhook:
            [.post("/v1/webhooks/crm/replay"), .post("/v1/webhooks/crm/replay", #"{"from":2}"#)]
        case .pauseWebhook: [.post("/v1/webhooks/crm/pause")]
        case .resumeWebhook: [.post("/v1/webhooks/crm/resume")]
        case .discardDeadLetters: [.post("/v1/webhooks/crm/discard")]
        case .carriers: [.answers("/v1/carriers")]
        case .cluster: [.answers("/v1/cluster")]
        case .members: [.answers("/v1/cluster/members")]
        case .handOver: [.post("/v1/cluster/leader", #"{"node":2}"#, status: 409)]
        case .readmit: [.post("/v1/cluster/readmit", #"{"node":2}"#, status: 409)]
        case .rebuild: [.post("/v1/cluster/rebuild", #"{"node":1}"#, status: 409)]
        // The upgrade is finished already.
        case .finishUpgrade: [.post("/v1/cluster/upgrade", status: 200)]
        case .bootstrap: [.post("/v1/cluster/bootstrap", status: 409)]
        case .confirmClock: [.post("/v1/cluster/clock?now=NOW")]
        case .addMember: [.post("/v1/cluster/members", member, status: 409)]
        case .promoteMember: [.post("/v1/cluster/members/2/promote", status: 409)]
        case .moveMember:
            [.post("/v1/cluster/members/2/address", #"{"peer":"127.0.0.1:9109"}"#, status: 409)]
        case .removeMember:
            [Decision(target: "/v1/cluster/members/2", method: "DELETE", status: 409)]
        case .beginBackup: [.post("/v1/backups", status: 201)]
        case .showBackup: [.answers("/v1/backups/BACKUP")]
        case .backupFile: [.answers("/v1/backups/BACKUP/files/none", 404)]
        case .backupLog: [.answers("/v1/backups/BACKUP/log?from=1")]
        case .endBackup: [Decision(target: "/v1/backups/BACKUP", method: "DELETE", status: 204)]
        case .proofKeys: [.answers("/.well-known/jwks.json")]
        case .livez: [.answers("/livez")]
        case .readyz: [.refuses("/readyz")]
        case .routez: [.answers("/routez")]
        case .metrics: [.answers("/metrics")]
        // These are files of the binary, which a virtual node lacks.
        case .console, .consoleFile: []
        }
    }
}

@Suite("the routes of a node that is cut off")
struct CutOffRouteTests {
    @Test("answer what they can answer completely, and refuse the rest, both at once")
    func everyRoute() throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        try cluster.configure([cluster.carrier(201)])
        try cluster.configureWebhook()
        let key = { (digit: Int) in "['\(String(repeating: "\(digit)", count: 64))']" }
        let nodeKeys = cluster.numbers.map { "'\($0)': \(key($0))," }.joined()
        let evidence = "evidence: { cluster_keys: \(key(4)), node_keys: { \(nodeKeys) } }"
        try cluster.edit(cluster.secretsFile) {
            $0.replacingFirst("digest_key:", with: "\(evidence), digest_key:")
        }
        try cluster.add(clients: ["all": "scopes: ['open', 'report', 'dial', 'read', 'operate']"])
        try cluster.startAll()
        try cluster.addOutcomes(0..<1)
        try eventually("a checkpoint is signed", on: cluster.clock) {
            try cluster.get("/v1/attempts/va_0/evidence", at: 1).status == 200
        }
        try cluster.addOutcomes(1..<2)
        var backup = ""
        func send(_ decision: Decision) throws -> Response {
            let now = RFC3339.string(milliseconds: cluster.replicas.wall(0).milliseconds)
            return try cluster.send(
                decision.method,
                decision.target.replacing("BACKUP", with: backup).replacing("NOW", with: now),
                at: 1,
                token: VirtualCluster.token(of: "all"),
                headers: decision.target.hasSuffix("/dials") ? [("Idempotency-Key", "k")] : [],
                body: decision.body
            )
        }
        try #require(try send(.post("/v1/attempts/va_open", VirtualCluster.openBody)).status == 201)
        cluster.isolate(1)
        cluster.replicas.run(for: .seconds(10))

        // A backup ends last.
        for route in RouteKind.allCases.filter({ $0 != .endBackup }) + [.endBackup] {
            for decision in Decision.all(for: route) {
                let start = cluster.replicas.now
                let response = try send(decision)
                let name = "\(decision.method) \(decision.target)"
                #expect(response.status == decision.status, "\(name): \(response.text)")
                #expect(cluster.replicas.now < start.advanced(by: .milliseconds(50)), "\(name)")
                guard route == .beginBackup else { continue }
                backup = response.text.part(after: #""backup":""#, before: "\"") ?? ""
                // It waits 30 s for a comparison of the states.
                cluster.replicas.run(for: .seconds(20))
                try eventually("the backup is ready", on: cluster.clock) {
                    try send(.answers("/v1/backups/BACKUP")).text.contains(#""ready""#)
                }
            }
        }
    }
}
