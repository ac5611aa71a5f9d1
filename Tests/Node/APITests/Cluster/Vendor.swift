@testable import TestSupport
@testable import VirtualNodes
import CallPlayback
import Client
import HTTP
import Providers
import Testing
import Verification

/// A voice platform's account that signs callbacks; its cluster has credentials for all nine platforms.
struct Vendor {
    /// The one that `TwiMLClient` names.
    static let twilioAccount = "AC" + String(repeating: "0", count: 32)

    let cluster: VirtualCluster
    let client: any PlatformClient
    private let file: ClusterFile
    /// What an IVR's own Bandwidth gather has to name.
    private let credentials: String?

    /// `limit` rewrites the platform's entry under `providers`.
    init(_ platform: String, in cluster: VirtualCluster, limit: (String) -> String) throws {
        let trial = PlatformCredentials.trial()
        file = ClusterFile(nodes: [], tokens: .init([:]), providers: trial.credentials, ca: nil)
        (self.cluster, client) = (cluster, try file.platform(named: platform))
        credentials = trial.credentials.bandwidth.map { "\($0.username):\($0.password)" }
        let own = "'\(cluster.document.providers.twilio.secret)'"
        let entries = trial.settings.map { $0.hasPrefix(platform) ? limit($0) : $0 }.map {
            guard $0.hasPrefix("twilio") else { return $0 }
            return $0.contains("account_tokens")
                ? $0.replacingFirst("{", with: "{ secrets: [\(own)],")
                : $0.replacingFirst("secrets: [", with: "secrets: [\(own), ")
        }
        try cluster.edit(cluster.secretsFile) {
            $0.replacing(/(?s)providers: \{.*\n  \},/, with: "providers: { \(entries.joined()) },")
        }
    }

    private init(_ platform: String, like other: Vendor) throws {
        (cluster, file, credentials) = (other.cluster, other.file, other.credentials)
        client = try file.platform(named: platform)
    }

    static func all(in cluster: VirtualCluster) throws -> [Vendor] {
        let first = try Vendor(providerNames[0], in: cluster) { $0 }
        return try providerNames.map { try Vendor($0, like: first) }
    }

    /// Moves Twilio's secret to an entry of `account_tokens` with these further members.
    static func twilioEntry(_ entry: String, _ members: String = "") -> String {
        entry.replacing(/secrets: \[.*\]/) {
            "account_tokens: [{ account: '\(twilioAccount)', \($0.output), \(members) }]"
        }
    }

    /// `path` follows the platform's fixed URL; the result is `nil` for a status that it does not report.
    func send(
        _ kind: CallEvent.Kind,
        call: String,
        to path: String,
        at node: Int = 1,
        signedAt: UInt64? = nil
    ) throws -> Response? {
        try send(kind, call: call, to: link(to: path, at: node), at: node, signedAt: signedAt)
    }

    func link(to path: String, at node: Int = 1) throws -> CallLink {
        let origin = try cluster.member(node).public
        return CallLink(
            CallURL(origin: origin, target: "/v1/callbacks/\(client.name)\(path)"),
            credentials: credentials
        )
    }

    func send(
        _ kind: CallEvent.Kind,
        call: String,
        to link: CallLink,
        at node: Int = 1,
        after failed: CallURL? = nil,
        signedAt: UInt64? = nil
    ) throws -> Response? {
        let now = signedAt ?? cluster.replicas.wall(node - 1).milliseconds
        guard
            let request = client.request(
                for: CallEvent(kind: kind, call: call, time: now, failedURL: failed),
                to: link,
                now: now
            )
        else { return nil }
        let connection = VirtualConnection(to: try #require(cluster.nodes[node]), cluster.replicas)
        connection.send(request.http)
        return try connection.answer()
    }
}

extension Response {
    /// The attempt's part of a callback URL, from the response to its open.
    var callbackPath: String {
        let parts = text.firstMatch(of: /"attempt":"(\w+)".*"url_token":"(\w+)"/)
        return "/\(parts?.1 ?? "")?t=\(parts?.2 ?? "")"
    }
}
