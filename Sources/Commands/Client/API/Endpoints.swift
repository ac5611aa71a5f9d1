import HTTP

/// The API's paths.
package enum APIPath {
    package static func attempt(_ id: String) -> String { "/v1/attempts/\(id)" }

    /// Where a platform posts; `isAlias` gives the short form, which documents use.
    package static func callback(_ provider: String, _ attempt: String, isAlias: Bool = false)
        -> String
    {
        "/v1\(isAlias ? "" : "/callbacks")/\(provider)/\(attempt)"
    }

    fileprivate static let members = "/v1/cluster/members"

    /// Leaves out the parameters without a value.
    fileprivate static func query(
        _ parameters: KeyValuePairs<String, (any CustomStringConvertible)?>
    ) -> String {
        let pairs = parameters.compactMap { name, value in
            value.map { "\(name)=\(escaped($0.description))" }
        }
        return pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")
    }

    /// Escapes dots too, so that a proxy does not take a subject for `..`.
    fileprivate static func escaped(_ text: String) -> String {
        PercentEncoding.encode(text.utf8).replacing(".", with: "%2E")
    }
}

// MARK: Attempts and subjects

extension Endpoint {
    package static func open(_ id: String, _ body: OpenRequest) -> Self where Body == Attempt {
        Self(.put, APIPath.attempt(id), as: .ingest).with(body)
    }

    package static func report(_ event: [String: String], to id: String, key: String) -> Self
    where Body == Void {
        Self(.post, APIPath.attempt(id) + "/callbacks", as: .ingest).with(event)
            .adding("Idempotency-Key", key)
    }

    package static func cancel(_ id: String) -> Self where Body == CallbackResponse {
        Self(.post, APIPath.attempt(id) + "/callbacks", as: .ingest).with(["event": "cancel"])
            .adding("Idempotency-Key", "verdict-attempt-cancel")
    }

    /// Asks for another call; a repeat with the same key does not ring again.
    package static func dial(_ id: String, key: String) -> Self where Body == AskedDial {
        Self(.post, APIPath.attempt(id) + "/dials", as: .ingest).adding("Idempotency-Key", key)
    }

    package static func attempt(_ id: String, isLocal: Bool = false) -> Self where Body == Attempt {
        Self(.get, APIPath.attempt(id) + (isLocal ? "?consistency=local" : ""), as: .read)
    }

    package static func timeline(_ id: String, isLocal: Bool = false) -> Self
    where Body == Timeline {
        Self(
            .get,
            APIPath.attempt(id) + "/timeline" + (isLocal ? "?consistency=local" : ""),
            as: .read
        )
    }

    /// Without a subject and a call, it lists the open attempts.
    package static func search(subject: String?, call: String?, limit: Int?, cursor: String?)
        -> Self
    where Body == AttemptPage {
        let state = subject ?? call == nil ? "open" : nil
        let query = APIPath.query([
            "subject": subject, "call": call, "state": state, "limit": limit, "cursor": cursor,
        ])
        return Self(.get, "/v1/attempts" + query, as: .read)
    }

    package static func disputes(since: String?, limit: Int?, cursor: String?) -> Self
    where Body == AttemptPage {
        let query = APIPath.query([
            "disputed": "true", "since": since, "limit": limit, "cursor": cursor,
        ])
        var endpoint = Self(.get, "/v1/attempts" + query, as: .read)
        endpoint.isLongRead = true
        return endpoint
    }

    package static func summary(since: String?, until: String?, by: String, flow: String? = nil)
        -> Self
    where Body == SummaryPage {
        var endpoint = Self(
            .get,
            "/v1/summary"
                + APIPath.query(["since": since, "until": until, "by": by, "flow": flow]),
            as: .read
        )
        // A year of outcomes takes a while.
        endpoint.isLongRead = true
        return endpoint
    }

    package static func subject(_ name: String) -> Self where Body == SubjectState {
        Self(.get, "/v1/subjects/\(APIPath.escaped(name))", as: .read)
    }

    package static func unlock(_ name: String, key: String) -> Self where Body == SubjectState {
        Self(.post, "/v1/subjects/\(APIPath.escaped(name))/unlock", as: .operate)
            .adding("Idempotency-Key", key)
    }

    package static func erase(subject name: String) -> Self where Body == Erased {
        Self(.post, "/v1/subjects/\(APIPath.escaped(name))/erase", as: .operate)
    }

    package static func erase(attempt id: String) -> Self where Body == Erased {
        Self(.post, APIPath.attempt(id) + "/erase", as: .operate)
    }
}

// MARK: The feed, evidence and webhooks

extension Endpoint {
    /// `stream` is `feed` or `alerts`.
    package static func feed(
        _ stream: String = "feed",
        limit: Int,
        after: UInt64? = nil,
        since: String? = nil,
        flow: String? = nil,
        order: String? = nil,
        wait: Int? = nil
    ) -> Self where Body == FeedPage {
        let query = APIPath.query([
            "limit": limit, "wait": wait, "after": after, "since": since, "flow": flow,
            "order": order,
        ])
        var endpoint = Self(.get, "/v1/\(stream)" + query, as: .read)
        endpoint.waitSeconds = wait ?? 0
        return endpoint
    }

    package static func evidence(_ id: String) -> Self where Body == Void {
        Self(.get, APIPath.attempt(id) + "/evidence", as: .read)
    }

    package static func checkpoint() -> Self where Body == Void {
        Self(.get, "/v1/checkpoint", as: .read)
    }

    package static func evidenceKeys() -> Self where Body == Void {
        Self(.get, "/v1/checkpoint/keys", as: .read)
    }

    package static func consistency(from: UInt64, to: UInt64) -> Self
    where Body == ConsistencyProof {
        Self(.get, "/v1/checkpoint/consistency?from=\(from)&to=\(to)", as: .read)
    }

    package static func webhooks() -> Self where Body == WebhookList {
        Self(.get, "/v1/webhooks", as: .read)
    }

    package static func webhook(_ name: String, action: String, from: Int?) -> Self
    where Body == WebhookList.Webhook {
        let endpoint = Self(.post, "/v1/webhooks/\(name)/\(action)", as: .operate)
        return from.map { endpoint.with(["from": $0]) } ?? endpoint
    }
}

// MARK: The cluster

extension Endpoint {
    package static func liveness() -> Self where Body == Void { Self(.get, "/livez", as: nil) }

    package static func readiness() -> Self where Body == Void { Self(.get, "/readyz", as: nil) }

    package static func cluster() -> Self where Body == ClusterView {
        Self(.get, "/v1/cluster", as: .read)
    }

    package static func carriers() -> Self where Body == CarrierList {
        Self(.get, "/v1/carriers", as: .read)
    }

    package static func lead(_ node: Int) -> Self where Body == Leadership {
        Self(.post, "/v1/cluster/leader", as: .operate).with(["node": node])
    }

    package static func readmit(_ node: Int) -> Self where Body == Readmission {
        Self(.post, "/v1/cluster/readmit", as: .operate).with(["node": node])
    }

    package static func rebuild(_ node: Int) -> Self where Body == Void {
        Self(.post, "/v1/cluster/rebuild", as: .operate).with(["node": node])
    }

    package static func confirmClock(now: String, keepsNewest: Bool = false) -> Self
    where Body == ConfirmedClock {
        Self(.post, "/v1/cluster/clock?now=\(APIPath.escaped(now))", as: .operate)
            .adding("Verdict-Keep-Newest", "\(keepsNewest)")
    }

    package static func bootstrap() -> Self where Body == Void {
        Self(.post, "/v1/cluster/bootstrap", as: .operate)
    }

    package static func finishUpgrade() -> Self where Body == FinishedUpgrade {
        Self(.post, "/v1/cluster/upgrade", as: .operate)
    }
}

extension Endpoint<MemberList> {
    package static var members: Self { Self(.get, APIPath.members, as: .read) }

    package static func add(_ member: MemberList.Member) -> Self {
        Self(.post, APIPath.members, as: .operate).with(member)
    }

    package static func promote(_ node: Int) -> Self {
        Self(.post, "\(APIPath.members)/\(node)/promote", as: .operate)
    }

    package static func setAddress(of node: Int, _ addresses: [String: String]) -> Self {
        Self(.post, "\(APIPath.members)/\(node)/address", as: .operate).with(addresses)
    }

    package static func remove(_ node: Int) -> Self {
        Self(.delete, "\(APIPath.members)/\(node)", as: .operate)
    }
}

// MARK: Backups

extension Endpoint {
    package static func beginBackup(allowsGap: Bool) -> Self where Body == BackupState {
        Self(.post, "/v1/backups" + (allowsGap ? "?log=partial" : ""), as: .operate)
    }

    package static func backup(_ name: String) -> Self where Body == BackupState {
        Self(.get, "/v1/backups/\(name)", as: .operate)
    }

    package static func backupFile(_ name: String, file: String, offset: Int) -> Self
    where Body == Void {
        Self(.get, "/v1/backups/\(name)/files/\(file)?offset=\(offset)", as: .operate)
    }

    package static func backupLog(_ name: String, from index: UInt64) -> Self where Body == Void {
        Self(.get, "/v1/backups/\(name)/log?from=\(index)", as: .operate)
    }

    package static func endBackup(_ name: String) -> Self where Body == Void {
        Self(.delete, "/v1/backups/\(name)", as: .operate)
    }
}
