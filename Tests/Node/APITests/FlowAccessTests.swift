@testable import TestSupport
@testable import VirtualNodes
import API
import CallPlayback
import Client
import HTTP
import Providers
import Testing
import Verification

@Suite("each sender reaches only its own flows")
struct FlowAccessTests {
    enum Sender: Hashable {
        case client, platform(String), account(String)

        static let all =
            [client] + providerNames.map(platform) + ["twilio", "vonage", "bandwidth"].map(account)
    }

    /// What a client with every scope but `operate` gets for another flow's attempt.
    private enum Rule {
        case refused(Int = 403, body: String? = nil)
        /// A response that leaves the attempt out, for each of these queries.
        case filtered([String] = [""])
        /// It is about the cluster, and says nothing of attempts.
        case unrelated
        /// It takes a platform's credentials instead of a token.
        case callback
    }

    /// There is no default, so that a new route must be entered here.
    private static func rule(for route: RouteKind) -> Rule {
        switch route {
        case .openAttempt: .refused(409, body: #"{"flow":"login"}"#)
        case .callback: .refused(body: #"{"event":"outcome","outcome":"verified"}"#)
        case .showAttempt, .timeline, .evidence, .dial, .showSubject, .webhooks: .refused()
        case .unlockSubject, .eraseSubject, .eraseAttempt, .replayWebhook, .pauseWebhook,
            .resumeWebhook,
            .discardDeadLetters, .handOver, .readmit, .rebuild, .finishUpgrade, .bootstrap,
            .addMember,
            .promoteMember,
            .moveMember, .removeMember, .beginBackup, .showBackup, .endBackup, .backupFile,
            .backupLog,
            .confirmClock:
            .refused()
        case .feed, .alerts, .disputes: .filtered(["", "?order=desc"])
        case .findAttempts: .filtered(["?subject=ann", "?call=CA1", "?state=open"])
        case .summary: .filtered(["?by=flow"])
        case .checkpoint, .checkpointKeys, .consistency, .cluster, .members, .carriers, .proofKeys,
            .livez,
            .readyz, .routez, .metrics, .console, .consoleFile:
            .unrelated
        case .platformCallback, .inboundCallback: .callback
        }
    }

    private func vendor(_ sender: Sender, in cluster: VirtualCluster) throws -> Vendor? {
        switch sender {
        case .client: nil
        case .platform(let name):
            try Vendor(name, in: cluster) { $0.replacingFirst("{", with: "{ flows: ['login'],") }
        // An account's list replaces the platform's.
        case .account(let name):
            try Vendor(name, in: cluster) {
                let entry =
                    name == "twilio"
                    ? Vendor.twilioEntry($0, "flows: ['login']")
                    : $0.replacingFirst("[{", with: "[{ flows: ['login'],")
                return entry.replacingFirst("{", with: "{ flows: ['payment'],")
            }
        }
    }

    /// The metrics need no token, and their labels name every configured flow.
    private func discloses(_ response: Response, of route: RouteKind? = nil) -> Bool {
        let secrets = route == .metrics ? ["va_", "Shop"] : ["va_", "payment", "9000", "Shop"]
        return secrets.contains { response.text.contains($0) }
    }

    @Test("no route shows or changes another flow's attempt", arguments: Sender.all)
    func everyRoute(sender: Sender) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let vendor = try vendor(sender, in: cluster)
            let scopes = "scopes: ['open', 'report', 'decide', 'speak', 'dial', 'read']"
            try cluster.add(clients: ["team": "\(scopes), flows: ['login']"])
            try cluster.startAll()
            let path = try cluster.pay("va_1", #""subject":"ann","call":"CA1","#).callbackPath
            // This one is in the feed and in the alerts.
            try cluster.pay("va_2")
            try cluster.report("va_2", #"{"event":"answered","call":"CA2"}"#)
            try cluster.report(
                "va_2",
                #"{"event":"digits","call":"CA2","sequence":1,"digits":"9"}"#
            )
            #expect(try cluster.get("/v1/alerts", at: 1).text.contains("va_2"))
            try cluster.ask("va_3", flow: "app")
            for outcome in ["verified", "rejected"] { try cluster.reportOutcome("va_3", outcome) }
            cluster.replicas.run(for: .seconds(1))
            #expect(try cluster.get("/v1/disputes", at: 1).text.contains("va_3"))
            let committed = try cluster.commitIndex(at: 1)

            for route in RouteKind.allCases {
                if case .callback = Self.rule(for: route) {
                    let query = path.drop { $0 != "?" }
                    let own = route == .inboundCallback ? String(query) : path
                    try vendor.map { try expectRefusals(of: $0, at: own) }
                } else if vendor == nil {
                    try check(route, cluster)
                }
            }
            #expect(try cluster.commitIndex(at: 1) == committed)
            #expect(try cluster.hasMetric("verdict_intake_records 0", at: 1))
            _ = try cluster.logLines("component=audit", "reason=flow_not_allowed")

            let own = try cluster.open("own", at: 1, body: VirtualCluster.openBody).callbackPath
            #expect(try vendor?.send(.first, call: "CA3", to: own)?.status ?? 200 == 200)
            #expect(try cluster.timeline("own", at: 1).entries.count == (vendor == nil ? 1 : 2))
        }
    }

    private func check(_ route: RouteKind, _ cluster: VirtualCluster) throws {
        let path = route.template.replacing("{attempt}", with: "va_1").replacing(
            "{subject}",
            with: "ann"
        )
        .replacing(/\{\w+\}/, with: "1")
        func send(_ query: String = "", _ body: String? = nil) throws -> Response {
            let response = try cluster.send(
                as: "team",
                route.methods[0],
                path + query,
                body,
                key: "k"
            )
            #expect(!discloses(response, of: route), "\(route): \(response.text)")
            return response
        }
        switch Self.rule(for: route) {
        case .refused(let status, let body):
            #expect(try send("", body).status == status, "\(route)")
        case .filtered(let queries):
            for query in queries {
                #expect(try send(query).status == 200, "\(route)\(query)")
                #expect(discloses(try cluster.get(path + query, at: 1)), "\(route)\(query)")
            }
        case .unrelated, .callback: _ = try send()
        }
    }

    private func expectRefusals(of vendor: Vendor, at path: String) throws {
        let separator = path.contains("?") ? "&" : "?"
        var requests: [(CallEvent.Kind, String)] = [
            (.first, ""), (.first, "fallback=1"), (.status(.ended(.completed)), ""),
        ]
        // The other platforms get the URLs of later steps only in a document.
        if !vendor.client.needsURLToken {
            requests += [(.gathered("1"), "step=1"), (.redirect, "poll=1")]
        }
        for (kind, query) in requests {
            let target = query.isEmpty ? path : path + separator + query
            guard let response = try vendor.send(kind, call: "CA1", to: target) else { continue }
            #expect(
                response.problem?.name == "forbidden" && !discloses(response),
                "\(target): \(response.text)"
            )
        }
    }

    @Test(
        "without a majority, a limited platform gets nothing queued and no wider password",
        arguments: ["twilio", "bandwidth"]
    )
    func withoutMajority(platform: String) throws {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 2000",
            starts: false
        ) { cluster in
            let vendor = try Vendor(platform, in: cluster) {
                platform == "twilio"
                    ? Vendor.twilioEntry($0, "flows: ['login']")
                    : $0.replacingFirst(
                        "[{",
                        with:
                            "[{ username: 'own', passwords: ['bandwidth-secret-1'] }, { flows: ['login'],"
                    )
            }
            try cluster.startAll()
            let known = try cluster.pay("va_known", at: 3).callbackPath
            cluster.kill(3)
            _ = try cluster.leader(accordingTo: [1, 2], besides: 3)
            let unknown = try cluster.pay("va_unknown").callbackPath
            for node in [1, 2] { cluster.kill(node) }
            try cluster.start(3)
            cluster.replicas.run(for: .seconds(3))
            for kind in [CallEvent.Kind.first, .status(.ended(.completed))] {
                for path in [known, unknown] {
                    let response = try #require(try vendor.send(kind, call: "CA1", to: path, at: 3))
                    let isHeld = platform == "twilio" && kind == .first && response.isHold
                    #expect(isHeld || [403, 503].contains(response.status), "\(response.text)")
                    #expect(!response.text.contains("9000") && !response.text.contains("password"))
                }
            }
            #expect(try cluster.hasMetric("verdict_intake_records 0", at: 3))
            try cluster.startAll()
            for attempt in ["va_known", "va_unknown"] {
                #expect(try cluster.timeline(attempt, at: 3).entries.count == 1)
            }
        }
    }

    @Test("the outcome names its sender, until it is erased")
    func sender() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.startWithClients()
            func outcome(_ attempt: String) throws -> Substring {
                try #require(
                    cluster.get("/v1/attempts/\(attempt)", at: 1).text.firstMatch(
                        of: /"outcome":\{.*?\}/
                    )
                ).0
            }
            for attempt in ["va_1", "va_2"] { try cluster.begin(attempt) }
            try cluster.begin("va_3", #""expires_in":10,"#)
            _ = try cluster.report(
                as: "approver",
                "va_1",
                #"{"event":"outcome","outcome":"verified"}"#
            )
            _ = try cluster.twilio(.gathered(VirtualCluster.digits), of: "va_2", at: 1)
            cluster.replicas.run(for: .seconds(11))
            #expect(try outcome("va_1").contains(#""client":"approver""#))
            let key = try #require(try outcome("va_2").firstMatch(of: /"client":"twilio:\w{8}"/)).0
            #expect(try cluster.timelineResponse("va_2", at: 1).text.contains(key))
            #expect(try !outcome("va_3").contains("client"))
            #expect(try cluster.erase("attempts/va_1").status == 200)
            #expect(try !outcome("va_1").contains("client"))
        }
    }
}
