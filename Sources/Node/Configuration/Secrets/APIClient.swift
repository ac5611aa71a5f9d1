internal import HTTP
package import Providers
package import Verification

/// What a token allows.
package enum Scope: String, Hashable, Sendable, CaseIterable {
    case open, report, decide, speak, dial, read, unlock, operate

    /// Those of `tokens.ingest`.
    package static let ingest: Set<Scope> = [.open, .report, .decide, .dial]

    /// The scope that may report an event.
    package init(reporting event: EventKind) {
        self = event == .outcome || event == .cancel ? .decide : .report
    }
}

/// A named caller of the API: an entry of `clients`, or a role of `tokens`.
package struct APIClient: Sendable {
    /// Appears in timelines, logs and metrics.
    package var name: String
    package var tokens: [Secret]
    package var scopes: Set<Scope>
    package var flows = FlowFilter.all
    /// Its tokens are refused from this time on.
    package var expiresAt: WallTime?
    /// It comes from `tokens`.
    package var isRole = false

    /// How long before its expiry a client is warned of, in milliseconds: 14 days.
    private static let expiryWarning: UInt64 = 14 * 86_400_000

    /// Whether it is told the code of a `speak` flow, with which `report` can verify the attempt.
    package var mayReadOutCodes: Bool { scopes.contains(.speak) || scopes.contains(.decide) }

    /// Findings that do not keep a node from starting, as `FIELD: PROBLEM`.
    package func warnings(flows configured: [String], at now: WallTime) -> [String] {
        flows.warnings(at: "clients.\(name).flows", configured: configured)
            + [expiryWarning(at: now)].compactMap(\.self)
    }

    package func expiryWarning(at now: WallTime) -> String? {
        guard let end = expiresAt?.milliseconds, end <= now.milliseconds + APIClient.expiryWarning
        else { return nil }
        let time = RFC3339.string(milliseconds: end)
        return end <= now.milliseconds
            ? "clients.\(name).expires_at: expired at \(time); its requests get 401"
            : "clients.\(name).expires_at: expires soon, at \(time); renew the client"
    }
}
