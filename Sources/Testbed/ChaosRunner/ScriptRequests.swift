import CallPlayback
import Chaos
import Client
import HTTP
import Harness
import Providers
import Reactor
import Verification

/// The requests of scripted attempts, each call's as its platform sends them.
///
/// A script sends steps in any order, without having seen their documents, so it makes their URLs' tokens itself.
struct ScriptRequests {
    let plain: HarnessRequests
    private let nodes: [ClusterFile.Node]
    private let keys: AttemptKeys
    private let basicCredentials: String?
    private var platforms: [ScriptedPlatform: any PlatformClient] = [:]

    init(_ file: ClusterFile, keys: AttemptKeys) throws(CommandFailure) {
        plain = try HarnessRequests(file)
        nodes = file.nodes
        self.keys = keys
        basicCredentials = file.providers?.bandwidth.map { "\($0.username):\($0.password)" }
        for platform in ScriptedPlatform.allCases {
            platforms[platform] = try file.platform(named: platform.rawValue)
        }
    }

    func open(_ script: AttemptScript, node: Int) -> [UInt8] {
        let targets = Chaos.Outcome.allCases.map {
            ($0.rawValue, "\(ToldState.targetStart)\($0.rawValue)/\(script.number)")
        }
        let body = OpenRequest(
            flow: "chaos",
            subject: "user-\(script.number)",
            expires_in: script.expiresIn,
            challenge: .init(digits: AttemptScript.rightDigits, max_tries: script.maxTries),
            targets: Dictionary(uniqueKeysWithValues: targets)
        )
        return plain.bytes(.open(script.name, body), node: node)
    }

    func post(_ post: Int, of script: AttemptScript, node: Int) -> [UInt8] {
        let scripted = script.posts[post]
        switch scripted.event {
        case .outcome(let outcome):
            let event = ["event": "outcome", "outcome": outcome.rawValue, "channel": "app"]
            return plain.bytes(
                .report(event, to: script.name, key: "app-\(outcome.rawValue)"),
                node: node
            )
        case .cancel:
            let event = ["event": "cancel", "channel": "app"]
            return plain.bytes(.report(event, to: script.name, key: "app-cancel"), node: node)
        default: return callback(scripted, script, node)
        }
    }

    private func callback(_ post: ScriptedPost, _ script: AttemptScript, _ node: Int) -> [UInt8] {
        let (platform, call) = (script.platform(of: post.call), script.callName(post.call))
        var query: [String] = []
        let kind: CallEvent.Kind
        switch post.event {
        case .initiated: kind = .status(.initiated)
        case .ringing: kind = .status(.ringing)
        case .answered: kind = .status(.answered)
        case .ended(let status): kind = .status(.ended(EndStatus(name: status) ?? .noAnswer))
        case .voice, .outcome, .cancel: kind = .first
        case .poll(let number): (kind, query) = (.redirect, ["poll=\(number)"])
        case .digits(let step, let isRight):
            (kind, query) = (
                .gathered(isRight ? AttemptScript.rightDigits : "00000\(step)"), ["step=\(step)"]
            )
        }
        let event = CallEvent(kind: kind, call: call, time: Clock.wallMilliseconds())
        guard let client = platforms[platform] else {
            fatalError("invariant broken: no client for \(platform)")
        }
        if platform == .vxml, kind != .first { query.append("c=\(call)") }
        if client.needsURLToken, let attempt = AttemptID(script.name) {
            let step = query.joined(separator: "&")
            let token =
                step.isEmpty
                ? keys.urlToken(of: attempt)
                : keys.stepToken(of: attempt, call: call, on: client.name, query: step)
            query.append("t=\(token)")
        }
        if platform == .vxml, event.status != nil { query.append("event=hangup") }
        let path = APIPath.callback(client.name, script.name)
        let url = CallURL(
            origin: nodes[node].public,
            target: query.isEmpty ? path : "\(path)?\(query.joined(separator: "&"))"
        )
        guard
            let request = client.request(
                for: event,
                to: CallLink(url, credentials: basicCredentials),
                now: event.time
            )
        else { fatalError("invariant broken: \(platform) does not report \(post.event)") }
        return request.http.bytes(host: nodes[node].host)
    }
}
