package import Configuration
package import HTTP
internal import Providers
internal import Text
package import Verification

/// The routes of the API, in the order of the metrics page.
package enum RouteKind: Int, Hashable, Sendable, CaseIterable {
    case openAttempt, showAttempt, callback, platformCallback, timeline
    case inboundCallback, feed, alerts, findAttempts, showSubject, unlockSubject
    case evidence, checkpoint, checkpointKeys, consistency
    case webhooks, replayWebhook, pauseWebhook, resumeWebhook, discardDeadLetters
    case cluster, handOver, readmit, rebuild, finishUpgrade, proofKeys
    case members, addMember, promoteMember, moveMember, removeMember
    case beginBackup, showBackup, endBackup, backupFile, backupLog
    case livez, readyz, routez, metrics
    case console, consoleFile
    case dial, carriers, eraseSubject, eraseAttempt, summary, confirmClock, bootstrap, disputes

    private var declaration: Row {
        switch self {
        case .openAttempt:
            Row("open_attempt", [.post, .put], "/v1/attempts/{attempt}", [.open], holdLimit: true)
        case .showAttempt:
            Row("show_attempt", [.get], "/v1/attempts/{attempt}", [.read], holdLimit: true)
        // The body's event says which of the scopes it needs.
        case .callback:
            Row(
                "callback",
                [.post],
                "/v1/attempts/{attempt}/callbacks",
                [.report, .decide, .open],
                holdLimit: true
            )
        case .platformCallback:
            Row("platform_callback", [.get, .post], "/v1/callbacks/{provider}/{attempt}", [])
        case .timeline:
            Row("timeline", [.get], "/v1/attempts/{attempt}/timeline", [.read], holdLimit: true)
        case .dial: Row("dial", [.post], "/v1/attempts/{attempt}/dials", [.dial], holdLimit: true)
        case .carriers: Row("carriers", [.get], "/v1/carriers", [.read])
        case .inboundCallback:
            Row("inbound_callback", [.get, .post], "/v1/callbacks/{provider}", [])
        case .feed: Row("feed", [.get], "/v1/feed", [.read], holdLimit: true)
        case .summary: Row("summary", [.get], "/v1/summary", [.read], holdLimit: true)
        case .alerts: Row("alerts", [.get], "/v1/alerts", [.read], holdLimit: true)
        case .disputes: Row("disputes", [.get], "/v1/disputes", [.read], holdLimit: true)
        case .findAttempts: Row("find_attempts", [.get], "/v1/attempts", [.read], holdLimit: true)
        case .showSubject:
            Row("show_subject", [.get], "/v1/subjects/{subject}", [.read], holdLimit: true)
        case .unlockSubject:
            Row("unlock_subject", [.post], "/v1/subjects/{subject}/unlock", [.unlock, .operate])
        case .eraseSubject:
            Row("erase_subject", [.post], "/v1/subjects/{subject}/erase", [.operate])
        case .eraseAttempt:
            Row("erase_attempt", [.post], "/v1/attempts/{attempt}/erase", [.operate])
        case .evidence:
            Row("evidence", [.get], "/v1/attempts/{attempt}/evidence", [.read], holdLimit: true)
        case .checkpoint: Row("checkpoint", [.get], "/v1/checkpoint", [.read], holdLimit: true)
        case .checkpointKeys: Row("checkpoint_keys", [.get], "/v1/checkpoint/keys", [])
        case .consistency:
            Row("consistency", [.get], "/v1/checkpoint/consistency", [.read], holdLimit: true)
        case .webhooks: Row("webhooks", [.get], "/v1/webhooks", [.read])
        case .replayWebhook:
            Row("replay_webhook", [.post], "/v1/webhooks/{name}/replay", [.operate])
        case .pauseWebhook: Row("pause_webhook", [.post], "/v1/webhooks/{name}/pause", [.operate])
        case .resumeWebhook:
            Row("resume_webhook", [.post], "/v1/webhooks/{name}/resume", [.operate])
        case .discardDeadLetters:
            Row("discard_dead_letters", [.post], "/v1/webhooks/{name}/discard", [.operate])
        case .cluster: Row("cluster", [.get], "/v1/cluster", [.read])
        case .handOver: Row("hand_over", [.post], "/v1/cluster/leader", [.operate])
        case .readmit: Row("readmit", [.post], "/v1/cluster/readmit", [.operate])
        case .rebuild: Row("rebuild", [.post], "/v1/cluster/rebuild", [.operate])
        case .confirmClock: Row("confirm_clock", [.post], "/v1/cluster/clock", [.operate])
        case .finishUpgrade: Row("finish_upgrade", [.post], "/v1/cluster/upgrade", [.operate])
        case .bootstrap: Row("bootstrap", [.post], "/v1/cluster/bootstrap", [.operate])
        case .proofKeys: Row("proof_keys", [.get], "/.well-known/jwks.json", [])
        case .members: Row("members", [.get], "/v1/cluster/members", [.read])
        case .addMember: Row("add_member", [.post], "/v1/cluster/members", [.operate])
        case .promoteMember:
            Row("promote_member", [.post], "/v1/cluster/members/{node}/promote", [.operate])
        case .moveMember:
            Row("move_member", [.post], "/v1/cluster/members/{node}/address", [.operate])
        case .removeMember:
            Row("remove_member", [.delete], "/v1/cluster/members/{node}", [.operate])
        case .beginBackup: Row("begin_backup", [.post], "/v1/backups", [.operate])
        case .showBackup: Row("show_backup", [.get], "/v1/backups/{backup}", [.operate])
        case .endBackup: Row("end_backup", [.delete], "/v1/backups/{backup}", [.operate])
        case .backupFile:
            Row("backup_file", [.get], "/v1/backups/{backup}/files/{file}", [.operate])
        case .backupLog: Row("backup_log", [.get], "/v1/backups/{backup}/log", [.operate])
        case .livez: Row("livez", [.get], "/livez", [])
        case .readyz: Row("readyz", [.get], "/readyz", [])
        case .routez: Row("routez", [.get], "/routez", [])
        case .metrics: Row("metrics", [.get], "/metrics", [])
        case .console: Row("console", [.get], "/console/", [])
        case .consoleFile: Row("console_file", [.get], "/console/{file}", [])
        }
    }

    /// Built once, so that reading a row does not allocate.
    private static let rows = allCases.map(\.declaration)
    fileprivate var row: Row { Self.rows[rawValue] }

    /// The label `route` in metrics and logs.
    package var name: String { row.name }
    package var methods: [String] { row.methods.map(\.name) }
    /// The path with its parameters in braces, as `docs/openapi.yaml` has it.
    package var template: String { row.template }
    /// A token needs one of these; a route without scopes needs no token.
    package var scopes: [Scope] { row.scopes }
    /// Only the routes that IVRs call, because a Basic challenge makes a browser ask for a password.
    var takesBasic: Bool { self == .openAttempt || self == .callback }
    /// Whether a request may limit how long the node waits.
    var takesHoldLimit: Bool { row.takesHoldLimit }
    enum Owner {
        /// `FrontEnd` serves these.
        case attempts, platforms, queries, proofKeys
        /// The components of `Administration`.
        case backups, webhooks, nodes, members
        case server

        var isFrontEnd: Bool {
            switch self {
            case .attempts, .platforms, .queries, .proofKeys: true
            default: false
            }
        }
    }

    /// Who serves it once `FrontEnd` has authorised it.
    var owner: Owner {
        switch self {
        case .openAttempt, .showAttempt, .callback, .timeline, .dial: .attempts
        case .platformCallback, .inboundCallback: .platforms
        case .feed, .alerts, .disputes, .findAttempts, .showSubject, .unlockSubject, .eraseSubject,
            .eraseAttempt, .evidence, .checkpoint, .checkpointKeys, .consistency, .summary,
            .confirmClock:
            .queries
        case .proofKeys: .proofKeys
        case .beginBackup, .showBackup, .endBackup, .backupFile, .backupLog: .backups
        case .webhooks, .replayWebhook, .pauseWebhook, .resumeWebhook, .discardDeadLetters:
            .webhooks
        case .handOver, .readmit, .rebuild, .finishUpgrade, .bootstrap: .nodes
        case .members, .addMember, .promoteMember, .moveMember, .removeMember: .members
        case .cluster, .carriers, .livez, .readyz, .routez, .metrics, .console, .consoleFile:
            .server
        }
    }
    /// The stream that it reads, if any.
    var stream: FeedStream? {
        switch self {
        case .feed: .outcomes
        case .alerts: .alerts
        case .disputes: .disputes
        default: nil
        }
    }
    /// Whether its work grows with the size of its response, so that live calls go first.
    var isBulkRead: Bool {
        switch self {
        case .findAttempts, .feed, .alerts, .disputes, .timeline, .evidence, .consistency, .summary:
            true
        default: false
        }
    }
    /// Whether it is for operators and changes something, so that each use is logged.
    package var isOperatorAction: Bool { scopes.contains(.operate) && row.methods != [.get] }
}

private struct Row {
    let name: String, methods: [Request.Method], template: String
    let scopes: [Scope], takesHoldLimit: Bool

    init(
        _ name: String,
        _ methods: [Request.Method],
        _ template: String,
        _ scopes: [Scope],
        holdLimit: Bool = false
    ) {
        (self.name, self.methods, self.template) = (name, methods, template)
        (self.scopes, takesHoldLimit) = (scopes, holdLimit)
    }
}

/// The route of a request, with the parameters of its path.
package struct Route: Hashable, Sendable {
    package let kind: RouteKind
    fileprivate(set) var attemptID: AttemptID?
    /// The provider, subject, webhook or backup, still percent-encoded.
    package fileprivate(set) var name: String
    package fileprivate(set) var file = ""
    fileprivate(set) var member: UInt32?
    /// Set for `/` and `/console`, which redirect to `/console/`.
    package fileprivate(set) var isRedirect = false

    package init(_ kind: RouteKind, name: String = "", attempt: AttemptID? = nil) {
        (self.kind, self.name, attemptID) = (kind, name, attempt)
    }

    var attempt: AttemptID { required(attemptID) }
    package var node: UInt32 { required(member) }

    private func required<Value>(_ parameter: Value?) -> Value {
        guard let parameter else { fatalError("\(kind.template) has no \(Value.self)") }
        return parameter
    }

    /// Finds the route of a request target, ignoring its query.
    ///
    /// A wrong method is reported before an invalid attempt ID.
    package static func match(_ method: Request.Method, _ target: some StringProtocol) -> RouteMatch
    {
        let target = String(target)
        if method == .head || method == .options, case .route(let route) = match(.get, target) {
            switch route.kind {
            // HAProxy's checks use OPTIONS by default.
            case .livez, .readyz, .routez: return .route(route)
            // This GET records a callback.
            case .platformCallback, .inboundCallback: break
            default: if method == .head { return .route(route) }
            }
        }
        let bytes = target.utf8.span
        for pattern in Pattern.all where pattern.mayMatch(bytes) {
            if pattern.methods.contains(method), let match = pattern.match(target) { return match }
        }
        let allowed = Pattern.all.filter { $0.match(target) != nil }.flatMap(\.methods).map(\.name)
        return allowed.isEmpty
            ? .unknown : .wrongMethod(allow: allowed.sorted().joined(separator: ", "))
    }
}

package enum RouteMatch: Hashable, Sendable {
    case route(Route)
    case unknown
    /// The path exists; `allow` lists the methods it is served under.
    case wrongMethod(allow: String)
    case invalidAttempt

    /// The refusal to send; `nil` for a route.
    package var problem: Problem? {
        switch self {
        case .route: nil
        case .unknown: .unknownRoute
        case .wrongMethod(let allow): .wrongMethod(allow: allow)
        case .invalidAttempt:
            .invalid(
                field: "attempt",
                "an attempt ID must be 1 to 128 characters of A-Z a-z 0-9 . _ : -"
            )
        }
    }
}

/// A path template, parsed for matching.
private final class Pattern: Sendable {
    enum Parameter: String {
        case attempt, aliasAttempt, provider, subject, name, backup, file, node
    }
    enum Part { case text([UInt8]), parameter(Parameter) }

    /// Callbacks and opens come first, because they are most of the traffic.
    static let all: [Pattern] = {
        let frequent: [RouteKind] = [.platformCallback, .openAttempt, .callback, .inboundCallback]
        // Relative URLs in a response from `/v1/callbacks/NAME` resolve to `/v1/NAME/ATTEMPT`.
        let aliases = providerNames.map {
            Pattern(Route(.platformCallback, name: $0), "/v1/\($0)/{aliasAttempt}")
        }
        var redirect = Route(.console)
        redirect.isRedirect = true
        let others = RouteKind.allCases.filter { !frequent.contains($0) }
        var all = (frequent + others).map { Pattern(Route($0), $0.template) }
        all.insert(contentsOf: aliases, at: frequent.count)
        return all + [Pattern(redirect, "/console"), Pattern(redirect, "/")]
    }()

    let route: Route, methods: [Request.Method], parts: [Part]
    private let start: [UInt8]

    init(_ route: Route, _ template: String) {
        (self.route, methods) = (route, route.kind.row.methods)
        start = Array(template.utf8.prefix { $0 != UInt8(ascii: "{") })
        parts = template.split { $0 == "{" || $0 == "}" }.map { part in
            if part.hasPrefix("/") { return .text(Array(part.utf8)) }
            guard let parameter = Parameter(rawValue: String(part)) else {
                fatalError("\(template) has the unknown parameter \(part)")
            }
            return .parameter(parameter)
        }
    }

    /// A quick test of the text before the first parameter.
    func mayMatch(_ bytes: Span<UInt8>) -> Bool {
        guard bytes.count >= start.count else { return false }
        // Templates differ most at the end of that text.
        for at in start.indices.reversed() where bytes[at] != start[at] { return false }
        return true
    }

    /// Returns `nil` if the path does not fit the template.
    func match(_ target: String) -> RouteMatch? {
        let (bytes, slash) = (target.utf8.span, UInt8(ascii: "/"))
        var (route, offset) = (self.route, 0)
        var attempt: String?
        for part in parts {
            switch part {
            case .text(let text):
                for byte in text {
                    guard bytes.pathByte(at: offset) == byte else { return nil }
                    offset += 1
                }
            case .parameter(let parameter):
                // `/v1/attempts/` names an empty attempt, which is 400. `/v1/twilio/` is 404.
                guard parameter == .attempt || bytes.pathByte(at: offset) != nil else { return nil }
                let start = offset
                while let byte = bytes.pathByte(at: offset), byte != slash { offset += 1 }
                let value = bytes.extracting(start..<offset).text
                switch parameter {
                case .attempt, .aliasAttempt:
                    attempt = value
                    // `/v1/attempts//` names an empty attempt too.
                    if value.isEmpty, bytes.pathByte(at: offset) == slash,
                        bytes.pathByte(at: offset + 1) == nil
                    {
                        offset += 1
                    }
                case .provider where Token.isValid(text: value),
                    .name where Token.isValid(text: value),
                    .backup where !value.isEmpty, .subject:
                    route.name = value
                case .file where !value.isEmpty: route.file = value
                case .node where value.utf8.allSatisfy(\.isDigit) && UInt32(value) != nil:
                    route.member = UInt32(value)
                default: return nil
                }
            }
        }
        guard bytes.pathByte(at: offset) == nil else { return nil }
        guard let attempt else { return .route(route) }
        route.attemptID = AttemptID(attempt)
        if route.attemptID == nil, let decoded = try? PercentDecoding.decode(attempt.utf8) {
            route.attemptID = AttemptID(String(bounded: decoded))
        }
        return route.attemptID == nil ? .invalidAttempt : .route(route)
    }
}

extension Span<UInt8> {
    /// The text between two ASCII characters of a string.
    fileprivate var text: String {
        String(boundedIfUTF8: self) ?? ""
    }

    /// Returns `nil` where the path of a request target ends.
    fileprivate func pathByte(at offset: Int) -> UInt8? {
        offset < count && self[offset] != UInt8(ascii: "?") ? self[offset] : nil
    }
}
