package import Configuration
package import HTTP
internal import Providers
package import Verification

/// What a request asks for: one row of the API's table, with what its path carries.
package enum Route: Hashable, Sendable {
    case openAttempt(AttemptID)
    case showAttempt(AttemptID)
    /// A callback in Verdict's own form.
    case callback(AttemptID)
    /// A callback in a platform's form; whether the provider is known is its caller's to say.
    case platformCallback(provider: String, AttemptID)
    /// The same at a fixed URL; its call names the attempt.
    case inboundCallback(provider: String)
    case timeline(AttemptID)
    case evidence(AttemptID)
    case checkpoint
    case checkpointKeys
    case consistency
    case feed
    case alerts
    case findAttempts
    /// The subject is as the path has it, still percent-encoded.
    case showSubject(String)
    case unlockSubject(String)
    case webhooks
    case replayWebhook(String)
    case pauseWebhook(String)
    case resumeWebhook(String)
    case discardDeadLetters(String)
    case cluster
    case members
    case addMember
    case promoteMember(UInt32)
    case moveMember(UInt32)
    case removeMember(UInt32)
    case handOver
    /// Lets a node's data directory stand for it.
    case readmit
    /// Builds the answering node's state anew from its log.
    case rebuild
    /// Activates the newest feature level.
    case finishUpgrade
    /// The public keys of proofs.
    case proofKeys
    /// Begins a copy of the answering node.
    case beginBackup
    case showBackup(String)
    /// Lets go of what it consists of.
    case endBackup(String)
    /// A piece of one of its files.
    case backupFile(String, file: String)
    /// Some entries of its log.
    case backupLog(String)
    case livez
    case readyz
    /// Whether a load balancer should send requests here.
    case routez
    case metrics
    /// The console's page, its other files, and its address without the trailing slash.
    case console
    case consoleFile(String)
    case consoleRedirect

    /// The node that the path names.
    var member: UInt32? {
        switch self {
        case .promoteMember(let node), .moveMember(let node), .removeMember(let node): node
        default: nil
        }
    }

    /// The row of the table, without what the path carries.
    package var kind: RouteKind {
        switch self {
        case .openAttempt: .openAttempt
        case .showAttempt: .showAttempt
        case .callback: .callback
        case .platformCallback: .platformCallback
        case .timeline: .timeline
        case .evidence: .evidence
        case .checkpoint: .checkpoint
        case .checkpointKeys: .checkpointKeys
        case .consistency: .consistency
        case .feed: .feed
        case .alerts: .alerts
        case .findAttempts: .findAttempts
        case .showSubject: .showSubject
        case .unlockSubject: .unlockSubject
        case .inboundCallback: .inboundCallback
        case .webhooks: .webhooks
        case .replayWebhook: .replayWebhook
        case .pauseWebhook: .pauseWebhook
        case .resumeWebhook: .resumeWebhook
        case .discardDeadLetters: .discardDeadLetters
        case .cluster: .cluster
        case .members: .members
        case .addMember: .addMember
        case .promoteMember: .promoteMember
        case .moveMember: .moveMember
        case .removeMember: .removeMember
        case .handOver: .handOver
        case .readmit: .readmit
        case .rebuild: .rebuild
        case .finishUpgrade: .finishUpgrade
        case .proofKeys: .proofKeys
        case .beginBackup: .beginBackup
        case .showBackup: .showBackup
        case .endBackup: .endBackup
        case .backupFile: .backupFile
        case .backupLog: .backupLog
        case .livez: .livez
        case .readyz: .readyz
        case .routez: .routez
        case .metrics: .metrics
        case .console, .consoleRedirect: .console
        case .consoleFile: .consoleFile
        }
    }
}

/// The rows of the API's table; also the label `route` of the metrics.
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

    package var name: String {
        switch self {
        case .openAttempt: "open_attempt"
        case .showAttempt: "show_attempt"
        case .callback: "callback"
        case .platformCallback: "platform_callback"
        case .timeline: "timeline"
        case .evidence: "evidence"
        case .checkpoint: "checkpoint"
        case .checkpointKeys: "checkpoint_keys"
        case .consistency: "consistency"
        case .feed: "feed"
        case .alerts: "alerts"
        case .findAttempts: "find_attempts"
        case .showSubject: "show_subject"
        case .unlockSubject: "unlock_subject"
        case .inboundCallback: "inbound_callback"
        case .webhooks: "webhooks"
        case .replayWebhook: "replay_webhook"
        case .pauseWebhook: "pause_webhook"
        case .resumeWebhook: "resume_webhook"
        case .discardDeadLetters: "discard_dead_letters"
        case .cluster: "cluster"
        case .members: "members"
        case .addMember: "add_member"
        case .promoteMember: "promote_member"
        case .moveMember: "move_member"
        case .removeMember: "remove_member"
        case .handOver: "hand_over"
        case .readmit: "readmit"
        case .rebuild: "rebuild"
        case .finishUpgrade: "finish_upgrade"
        case .proofKeys: "proof_keys"
        case .beginBackup: "begin_backup"
        case .showBackup: "show_backup"
        case .endBackup: "end_backup"
        case .backupFile: "backup_file"
        case .backupLog: "backup_log"
        case .livez: "livez"
        case .readyz: "readyz"
        case .routez: "routez"
        case .metrics: "metrics"
        case .console: "console"
        case .consoleFile: "console_file"
        }
    }

    /// The methods it is served under.
    package var methods: [String] {
        switch self {
        case .openAttempt: ["POST", "PUT"]
        case .callback, .handOver, .readmit, .rebuild, .finishUpgrade, .beginBackup, .unlockSubject,
            .replayWebhook, .pauseWebhook, .resumeWebhook, .discardDeadLetters, .addMember,
            .promoteMember, .moveMember:
            ["POST"]
        case .endBackup, .removeMember: ["DELETE"]
        case .platformCallback, .inboundCallback: ["GET", "POST"]
        case .showAttempt, .timeline, .cluster, .showBackup, .backupFile, .backupLog, .livez,
            .readyz, .routez, .metrics, .proofKeys, .feed, .alerts, .findAttempts, .showSubject,
            .webhooks,
            .console, .consoleFile, .evidence, .checkpoint, .checkpointKeys, .consistency, .members:
            ["GET"]
        }
    }

    /// The path with its variables in braces, as `docs/openapi.yaml` has it.
    package var template: String {
        switch self {
        case .openAttempt, .showAttempt: "/v1/attempts/{attempt}"
        case .callback: "/v1/attempts/{attempt}/callbacks"
        case .platformCallback: "/v1/callbacks/{provider}/{attempt}"
        case .timeline: "/v1/attempts/{attempt}/timeline"
        case .evidence: "/v1/attempts/{attempt}/evidence"
        case .checkpoint: "/v1/checkpoint"
        case .checkpointKeys: "/v1/checkpoint/keys"
        case .consistency: "/v1/checkpoint/consistency"
        case .feed: "/v1/feed"
        case .alerts: "/v1/alerts"
        case .findAttempts: "/v1/attempts"
        case .showSubject: "/v1/subjects/{subject}"
        case .unlockSubject: "/v1/subjects/{subject}/unlock"
        case .inboundCallback: "/v1/callbacks/{provider}"
        case .webhooks: "/v1/webhooks"
        case .replayWebhook: "/v1/webhooks/{name}/replay"
        case .pauseWebhook: "/v1/webhooks/{name}/pause"
        case .resumeWebhook: "/v1/webhooks/{name}/resume"
        case .discardDeadLetters: "/v1/webhooks/{name}/discard"
        case .cluster: "/v1/cluster"
        case .members, .addMember: "/v1/cluster/members"
        case .promoteMember: "/v1/cluster/members/{node}/promote"
        case .moveMember: "/v1/cluster/members/{node}/address"
        case .removeMember: "/v1/cluster/members/{node}"
        case .handOver: "/v1/cluster/leader"
        case .readmit: "/v1/cluster/readmit"
        case .rebuild: "/v1/cluster/rebuild"
        case .finishUpgrade: "/v1/cluster/upgrade"
        case .proofKeys: "/.well-known/jwks.json"
        case .beginBackup: "/v1/backups"
        case .showBackup, .endBackup: "/v1/backups/{backup}"
        case .backupFile: "/v1/backups/{backup}/files/{file}"
        case .backupLog: "/v1/backups/{backup}/log"
        case .livez: "/livez"
        case .readyz: "/readyz"
        case .routez: "/routez"
        case .metrics: "/metrics"
        case .console: "/console/"
        case .consoleFile: "/console/{file}"
        }
    }

    /// A token needs one of these; none: no token is asked for.
    package var scopes: [Scope] {
        switch self {
        case .openAttempt: [.open]
        // The body's event says which.
        case .callback: [.report, .decide]
        case .showAttempt, .timeline, .cluster, .feed, .alerts, .findAttempts, .showSubject,
            .webhooks,
            .evidence, .checkpoint, .consistency, .members:
            [.read]
        case .handOver, .readmit, .rebuild, .beginBackup, .showBackup, .endBackup, .backupFile,
            .backupLog, .finishUpgrade, .unlockSubject, .replayWebhook, .pauseWebhook,
            .resumeWebhook, .discardDeadLetters, .addMember, .promoteMember, .moveMember,
            .removeMember:
            [.operate]
        case .platformCallback, .inboundCallback, .livez, .readyz, .routez, .metrics, .proofKeys,
            .console, .consoleFile, .checkpointKeys:
            []
        }
    }

    /// Whether a request may limit how long it is held.
    var takesHoldLimit: Bool {
        switch self {
        case .openAttempt, .callback, .showAttempt, .timeline, .feed, .alerts, .findAttempts,
            .showSubject,
            .evidence, .checkpoint, .consistency:
            true
        default: false
        }
    }

    /// Whether it needs `operate` and changes something, so that each use is logged.
    package var isOperatorAction: Bool { scopes == [.operate] && methods != ["GET"] }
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

extension Route {
    /// Finds the route of a request.
    ///
    /// A trailing slash or a path outside the table is unknown; the method is looked at before the
    /// attempt's name, and the name may be percent-encoded.
    ///
    /// The path is the target up to its question mark, escapes untouched.
    package static func match(_ method: Request.Method, _ path: Substring) -> RouteMatch {
        guard method == .head || method == .options else { return matchExactly(method, path) }
        let match = matchExactly(.get, path)
        guard case .route(let route) = match else { return matchExactly(method, path) }
        switch route {
        // HAProxy's checks use OPTIONS by default.
        case .livez, .readyz, .routez: return match
        // This GET records a callback.
        case .platformCallback, .inboundCallback: return matchExactly(method, path)
        default: return method == .head ? match : matchExactly(method, path)
        }
    }

    private static func matchExactly(_ method: Request.Method, _ path: Substring) -> RouteMatch {
        var rest = path
        guard rest.utf8.first == UInt8(ascii: "/") else { return .unknown }
        rest = rest.dropFirst()
        let root = nextSegment(of: &rest)
        guard root == "v1" else {
            if path == RouteKind.proofKeys.template { return fixed(.proofKeys, method, .get) }
            if root == "console" { return matchConsole(method, path, rest) }
            guard rest.isEmpty, !path.hasSuffixSlash else { return .unknown }
            switch root {
            case "livez": return fixed(.livez, method, .get)
            case "readyz": return fixed(.readyz, method, .get)
            case "routez": return fixed(.routez, method, .get)
            case "metrics": return fixed(.metrics, method, .get)
            default: return .unknown
            }
        }
        let area = nextSegment(of: &rest)
        switch area {
        case "attempts": return matchAttempt(method, path, &rest)
        case "callbacks": return matchPlatformCallback(method, path, &rest)
        case "cluster":
            if rest.isEmpty {
                return path.hasSuffixSlash ? .unknown : fixed(.cluster, method, .get)
            }
            let leaf = nextSegment(of: &rest)
            if leaf == "members", !path.hasSuffixSlash { return matchMember(method, &rest) }
            guard rest.isEmpty, !path.hasSuffixSlash else { return .unknown }
            switch leaf {
            case "leader": return fixed(.handOver, method, .post)
            case "readmit": return fixed(.readmit, method, .post)
            case "rebuild": return fixed(.rebuild, method, .post)
            case "upgrade": return fixed(.finishUpgrade, method, .post)
            default: return .unknown
            }
        case "checkpoint" where !path.hasSuffixSlash:
            switch rest {
            case "": return fixed(.checkpoint, method, .get)
            case "keys": return fixed(.checkpointKeys, method, .get)
            case "consistency": return fixed(.consistency, method, .get)
            default: return .unknown
            }
        case "feed" where rest.isEmpty && !path.hasSuffixSlash: return fixed(.feed, method, .get)
        case "alerts" where rest.isEmpty && !path.hasSuffixSlash:
            return fixed(.alerts, method, .get)
        case "subjects" where !rest.isEmpty && !path.hasSuffixSlash:
            let subject = String(nextSegment(of: &rest))
            if rest.isEmpty { return fixed(.showSubject(subject), method, .get) }
            return rest.utf8.elementsEqual("unlock".utf8)
                ? fixed(.unlockSubject(subject), method, .post) : .unknown
        case "webhooks" where !path.hasSuffixSlash: return matchWebhook(method, &rest)
        case "backups": return matchBackup(method, path, &rest)
        // Where a document's relative URLs lead from the fixed URL, which is one segment shorter than an attempt's.
        case _ where !rest.isEmpty && providerNames.contains { $0.utf8.elementsEqual(area.utf8) }:
            var whole = path[area.startIndex...]
            return matchPlatformCallback(method, path, &whole)
        default: return .unknown
        }
    }

    private static func matchConsole(_ method: Request.Method, _ path: Substring, _ file: Substring)
        -> RouteMatch
    {
        if file.isEmpty {
            return fixed(path.hasSuffixSlash ? .console : .consoleRedirect, method, .get)
        }
        guard !file.utf8.contains(UInt8(ascii: "/")) else { return .unknown }
        return fixed(.consoleFile(String(file)), method, .get)
    }

    private static func matchMember(_ method: Request.Method, _ rest: inout Substring) -> RouteMatch
    {
        if rest.isEmpty {
            guard method == .get || method == .post else { return .wrongMethod(allow: "GET, POST") }
            return .route(method == .get ? .members : .addMember)
        }
        let number = nextSegment(of: &rest)
        guard number.utf8.allSatisfy(\.isDigit), let node = UInt32(number) else { return .unknown }
        switch rest {
        case "": return fixed(.removeMember(node), method, .delete)
        case "promote": return fixed(.promoteMember(node), method, .post)
        case "address": return fixed(.moveMember(node), method, .post)
        default: return .unknown
        }
    }

    private static func matchWebhook(_ method: Request.Method, _ rest: inout Substring)
        -> RouteMatch
    {
        if rest.isEmpty { return fixed(.webhooks, method, .get) }
        let name = String(nextSegment(of: &rest))
        guard Token.isValid(name.utf8), Token.isValid(rest.utf8) else { return .unknown }
        switch rest {
        case "replay": return fixed(.replayWebhook(name), method, .post)
        case "pause": return fixed(.pauseWebhook(name), method, .post)
        case "resume": return fixed(.resumeWebhook(name), method, .post)
        case "discard": return fixed(.discardDeadLetters(name), method, .post)
        default: return .unknown
        }
    }

    private static func matchBackup(
        _ method: Request.Method,
        _ path: Substring,
        _ rest: inout Substring
    ) -> RouteMatch {
        guard !path.hasSuffixSlash else { return .unknown }
        if rest.isEmpty { return fixed(.beginBackup, method, .post) }
        let name = String(nextSegment(of: &rest))
        guard !name.isEmpty else { return .unknown }
        if rest.isEmpty {
            switch method {
            case .get: return .route(.showBackup(name))
            case .delete: return .route(.endBackup(name))
            default: return .wrongMethod(allow: "DELETE, GET")
            }
        }
        switch nextSegment(of: &rest) {
        case "log" where rest.isEmpty: return fixed(.backupLog(name), method, .get)
        case "files":
            let file = String(nextSegment(of: &rest))
            guard !file.isEmpty, rest.isEmpty else { return .unknown }
            return fixed(.backupFile(name, file: file), method, .get)
        default: return .unknown
        }
    }

    private static func matchAttempt(
        _ method: Request.Method,
        _ path: Substring,
        _ rest: inout Substring
    ) -> RouteMatch {
        // "/v1/attempts/" names an empty attempt.
        guard !rest.isEmpty || path.hasSuffixSlash else {
            return fixed(.findAttempts, method, .get)
        }
        let encoded = nextSegment(of: &rest)
        guard !rest.isEmpty else {
            guard encoded.isEmpty || !path.hasSuffixSlash else { return .unknown }
            switch method {
            case .put, .post: return attempt(encoded) { .openAttempt($0) }
            case .get: return attempt(encoded) { .showAttempt($0) }
            default: return .wrongMethod(allow: "GET, POST, PUT")
            }
        }
        let leaf = nextSegment(of: &rest)
        guard rest.isEmpty, !path.hasSuffixSlash else { return .unknown }
        switch leaf {
        case "callbacks":
            guard method == .post else { return .wrongMethod(allow: "POST") }
            return attempt(encoded) { .callback($0) }
        case "timeline":
            guard method == .get else { return .wrongMethod(allow: "GET") }
            return attempt(encoded) { .timeline($0) }
        case "evidence":
            guard method == .get else { return .wrongMethod(allow: "GET") }
            return attempt(encoded) { .evidence($0) }
        default: return .unknown
        }
    }

    private static func matchPlatformCallback(
        _ method: Request.Method,
        _ path: Substring,
        _ rest: inout Substring
    ) -> RouteMatch {
        let provider = String(nextSegment(of: &rest))
        guard Token.isValid(text: provider) else { return .unknown }
        guard !rest.isEmpty || path.hasSuffixSlash else {
            return method == .get || method == .post
                ? .route(.inboundCallback(provider: provider))
                : .wrongMethod(allow: "GET, POST")
        }
        let encoded = nextSegment(of: &rest)
        guard rest.isEmpty, encoded.isEmpty || !path.hasSuffixSlash else { return .unknown }
        guard method == .get || method == .post else { return .wrongMethod(allow: "GET, POST") }
        return attempt(encoded) { .platformCallback(provider: provider, $0) }
    }

    private static func fixed(
        _ route: Route,
        _ method: Request.Method,
        _ served: Request.Method
    ) -> RouteMatch {
        method == served ? .route(route) : .wrongMethod(allow: served.name)
    }

    private static func attempt(_ encoded: Substring, _ route: (AttemptID) -> Route) -> RouteMatch {
        // The common spelling has no escape and is taken without a copy in between.
        if let attempt = AttemptID(encoded) { return .route(route(attempt)) }
        guard encoded.utf8.contains(UInt8(ascii: "%")),
            let decoded = try? PercentDecoding.decode(encoded.utf8),
            let attempt = AttemptID(String(decoding: decoded, as: UTF8.self))
        else { return .invalidAttempt }
        return .route(route(attempt))
    }

    /// Takes the text up to the next slash, and the slash.
    private static func nextSegment(of rest: inout Substring) -> Substring {
        guard let slash = rest.utf8.firstIndex(of: UInt8(ascii: "/")) else {
            let segment = rest
            rest = rest[rest.endIndex...]
            return segment
        }
        let segment = rest[..<slash]
        rest = rest[rest.utf8.index(after: slash)...]
        return segment
    }
}

extension Substring {
    fileprivate var hasSuffixSlash: Bool { utf8.last == UInt8(ascii: "/") }
}
