import Client
import Configuration
import HTTP
import API
import Testing

@Suite("the client's endpoints")
struct EndpointTests {
    private func expect<Body>(
        _ endpoint: Endpoint<Body>,
        _ kind: RouteKind,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        guard case .route(let route) = Route.match(endpoint.method, endpoint.target) else {
            Issue.record("no route for \(endpoint.target)", sourceLocation: sourceLocation)
            return
        }
        let scopes: [Scope] =
            switch endpoint.role {
            case .ingest: [.open, .report, .decide, .dial]
            case .read: [.read]
            case .operate: [.operate, .unlock]
            case nil: []
            }
        #expect(route.kind == kind, sourceLocation: sourceLocation)
        #expect(kind.scopes.allSatisfy(scopes.contains), sourceLocation: sourceLocation)
    }

    @Test("each has its route, and a token with the route's scopes")
    func routes() {
        expect(.open("va_1", OpenRequest(flow: "login")), .openAttempt)
        expect(.report(["event": "cancel"], to: "va_1", key: "k"), .callback)
        expect(.dial("va_1", key: "k"), .dial)
        expect(.attempt("va_1", isLocal: true), .showAttempt)
        expect(.timeline("va_1"), .timeline)
        expect(.search(subject: "a/b", call: nil, limit: 1, cursor: "c"), .findAttempts)
        expect(.subject("a/b?"), .showSubject)
        expect(.summary(since: nil, until: nil, by: "flow"), .summary)
        expect(.unlock("..", key: "k"), .unlockSubject)
        expect(.feed(limit: 1, after: 0), .feed)
        expect(.feed("alerts", limit: 1), .alerts)
        expect(.feed("disputes", limit: 1), .disputes)
        expect(.evidence("va_1"), .evidence)
        expect(.checkpoint(), .checkpoint)
        expect(.evidenceKeys(), .checkpointKeys)
        expect(.consistency(from: 1, to: 2), .consistency)
        expect(.webhooks(), .webhooks)
        expect(.disputes(since: nil, limit: 5, cursor: nil), .findAttempts)
        expect(.webhook("crm", action: "replay", from: 1), .replayWebhook)
        expect(.liveness(), .livez)
        expect(.readiness(), .readyz)
        expect(.cluster(), .cluster)
        expect(.lead(2), .handOver)
        expect(.readmit(2), .readmit)
        expect(.rebuild(2), .rebuild)
        expect(.confirmClock(now: "2026-01-01T00:00:00Z"), .confirmClock)
        expect(.finishUpgrade(), .finishUpgrade)
        expect(.bootstrap(), .bootstrap)
        expect(.members, .members)
        expect(.add(.init(node: 4, region: "us", peer: "a:1", http: "a:2")), .addMember)
        expect(.promote(4), .promoteMember)
        expect(.setAddress(of: 4, ["peer": "a:1"]), .moveMember)
        expect(.remove(4), .removeMember)
        expect(.beginBackup(allowsGap: true), .beginBackup)
        expect(.backup("b"), .showBackup)
        expect(.backupFile("b", file: "f", offset: 0), .backupFile)
        expect(.backupLog("b", from: 1), .backupLog)
        expect(.endBackup("b"), .endBackup)
    }

    @Test("an open names its number, and another dial its key")
    func dials() throws {
        let tokens = ClusterFile.Tokens(["ingest": "t"])
        let body = OpenRequest(flow: "login", dial: .init(to: "+12025550101"))
        #expect(
            try Endpoint.open("va_1", body).request(tokens).body
                == Array(#"{"dial":{"to":"+12025550101"},"flow":"login"}"#.utf8)
        )
        let again = try Endpoint.dial("va_1", key: "k").request(tokens)
        #expect(again.headers.first("idempotency-key") == "k" && again.body.isEmpty)
    }

    @Test("a user's text cannot leave its place in a URL")
    func escaping() {
        #expect(Endpoint.subject("../a b").target == "/v1/subjects/%2E%2E%2Fa%20b")
        let search = Endpoint.search(subject: "a&state=open", call: nil, limit: nil, cursor: nil)
        #expect(search.target == "/v1/attempts?subject=a%26state%3Dopen")
    }
}
