@testable import TestSupport
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("named clients")
    struct Clients {
        private let verified = #"{"event":"outcome","outcome":"verified"}"#
        private let cancel = #"{"event":"cancel"}"#
        private let digits =
            #"{"event":"digits","call":"CA1","sequence":1,"digits":"\#(LocalCluster.digits)"}"#

        private func withClients(nodes: Int = 1, _ scenario: (LocalCluster) throws -> Void) throws {
            let timers = LocalCluster.quickTimers + (nodes > 1 ? ", request_hold_ms: 2000" : "")
            try withCluster(nodes: nodes, timers: timers, starts: false) { cluster in
                try cluster.startWithClients()
                try scenario(cluster)
            }
        }

        @Test(
            "a client that reports cannot decide, not even by a replay; the timeline names each sender"
        )
        func scopes() throws {
            try withClients { cluster in
                #expect(try cluster.send(as: "ivr", "PUT", "/v1/attempts/va_1").status == 403)
                #expect(
                    try cluster.send(
                        as: "backend",
                        "PUT",
                        "/v1/attempts/va_1",
                        LocalCluster.openBody
                    ).status == 201
                )
                #expect(try cluster.twilio(.voice(), of: "va_1", at: 1).status == 200)
                for body in [verified, #"{"event":"cancel"}"#] {
                    #expect(try cluster.report(as: "ivr", "va_1", body).status == 403)
                }
                for client in ["approver", "backend"] {
                    #expect(try cluster.report(as: client, "va_1", digits).status == 403)
                }
                #expect(try cluster.attempt("va_1").state == "open")
                #expect(
                    try cluster.report(as: "approver", "va_1", verified, key: "k").disposition
                        == "accepted"
                )
                #expect(try cluster.report(as: "ivr", "va_1", verified, key: "k").status == 403)
                #expect(try cluster.report("va_1", verified, key: "k").disposition == "repeated")
                // Through the intake.
                #expect(try cluster.report(as: "ivr", "va_1", digits).disposition == "late")
                _ = try cluster.callbacks("va_1", count: 3)

                cluster.kill(1)
                try cluster.start(1)
                try cluster.awaitReady()
                let clients = try cluster.timeline("va_1", at: 1).entries.map { $0.client ?? "-" }
                #expect(
                    clients.joined(separator: " ").wholeMatch(
                        of: /backend twilio:[0-9a-f]{8} approver ivr/
                    ) != nil,
                    "\(clients)"
                )
                let shown = try cluster.command(
                    "attempt",
                    "timeline",
                    "va_1",
                    "--cluster",
                    cluster.clusterFile
                )
                #expect(shown.output.contains(" approver"), "\(shown.output)")
            }
        }

        @Test("an expired client is told so and warned of, and SIGHUP renews it")
        func expiry() throws {
            try withClients { cluster in
                let refused = try cluster.send(as: "former", "GET", "/v1/cluster")
                #expect(refused.status == 401 && refused.text.contains("expired at 2020-01-01"))
                let checked = try cluster.command("check-config", cluster.configuration(of: 1))
                #expect(checked.status == 0 && checked.errors.contains("clients.former.expires_at"))
                _ = try cluster.logLines("clients.former.expires_at")
                try cluster.edit(cluster.secretsFile) {
                    $0.replacingFirst("2020-01-01", with: "2999-01-01")
                }
                try cluster.signal(1, SIGHUP)
                try eventually("the client is renewed") {
                    try cluster.send(as: "former", "GET", "/v1/cluster").status == 200
                }
            }
        }

        @Test("with a limited token, verdict feed prints its flows and an audit refuses")
        func limitedCommands() throws {
            try withClients { cluster in
                for (attempt, flow) in [("va_1", "login"), ("va_2", "app"), ("va_3", "login")] {
                    try cluster.ask(attempt, flow: flow)
                    try cluster.cancel(attempt)
                }
                try cluster.edit(cluster.clusterFile) {
                    $0.replacing(cluster.document.tokens.read, with: LocalCluster.token(of: "shop"))
                }
                let feed = try cluster.command("feed", "--cluster", cluster.clusterFile)
                #expect(feed.output.matches(of: /va_\d/).map(\.0) == ["va_2"], "\(feed.errors)")
                let state = cluster.directory + "/audit"
                let audit = try cluster.command(
                    "evidence",
                    "audit",
                    "--state",
                    state,
                    "--cluster",
                    cluster.clusterFile
                )
                #expect(
                    audit.status == 1 && audit.errors.contains("limited to flows"),
                    "\(audit.errors)"
                )
            }
        }

        @Test("operator actions and their refusals are logged with the client")
        func operatorActions() throws {
            try withClients { cluster in
                for (method, path, route, succeeds) in [
                    ("POST", "cluster/leader", "hand_over", true),
                    ("POST", "cluster/readmit", "readmit", false),
                    ("POST", "cluster/upgrade", "finish_upgrade", true),
                    ("POST", "backups", "begin_backup", true),
                    ("DELETE", "backups/0", "end_backup", false),
                    ("POST", "cluster/rebuild", "rebuild", false),
                ] {
                    // A lone node may rebuild until it has a checkpoint, so that request names no member.
                    let node = route == "rebuild" ? 2 : 1
                    let body = #"{"node":\#(node)}"#
                    #expect(try cluster.send(as: "ivr", method, "/v1/" + path, body).status == 403)
                    _ = try cluster.logLines("reason=missing_scope client=ivr route=\(route)")
                    let status = try cluster.send(as: "oncall", method, "/v1/" + path, body).status
                    #expect((status < 300) == succeeds, "\(route)")
                    _ = try cluster.logLines(
                        "requested",
                        "client=oncall route=\(route) target_node=\(node)"
                    )
                    if !succeeds {
                        _ = try cluster.logLines("client=oncall route=\(route) status=\(status)")
                    }
                }
            }
        }

    }
}
