import HTTP
import Providers
import Verification

extension APIClient {
    /// Every request compares its token with those of all clients.
    private static let maxCount = 256
    private static let maxNameLength = 64

    /// Reads `tokens` and `clients` of a secrets file.
    static func all(in fields: FieldReader, _ seen: inout SecretUses) -> [APIClient] {
        let roles = fields.object("tokens", isRequired: !fields.has("clients"))
        var clients: [APIClient] = []
        for (name, scopes) in [
            ("ingest", Scope.ingest), ("read", [.read]), ("operate", [.operate]),
        ] {
            let tokens = seen.secrets(roles, name, 0...2)
            guard !tokens.isEmpty else { continue }
            clients.append(APIClient(name: name, tokens: tokens, scopes: scopes, isRole: true))
        }
        roles.close()

        let named = fields.object("clients")
        if named.names.count > maxCount {
            fields.report(
                "clients",
                "must have at most \(maxCount) entries, has \(named.names.count)"
            )
        }
        for name in named.names.prefix(maxCount) {
            // A colon marks a platform's signing key in timelines.
            if !Token.isValid(name.utf8) || name.utf8.count > maxNameLength || name.contains(":") {
                named.report(
                    name,
                    "must be named with 1…\(maxNameLength) characters of A-Z a-z 0-9 . _ -"
                )
            } else if clients.contains(where: { $0.name == name }) {
                named.report(name, "has the same name as tokens.\(name); rename or remove one")
            }
            // A name is public, so it must not be a secret too.
            seen.note(name, at: named.path.appending(name))
            clients.append(APIClient(name, reading: named.object(name), &seen))
        }
        return clients
    }

    private init(_ name: String, reading fields: FieldReader, _ seen: inout SecretUses) {
        let tokens = seen.secrets(fields, "tokens", 0...8, isRequired: true)
        let allowed = Scope.allCases.map(\.rawValue).joined(separator: ", ")
        let scopes = fields.strings("scopes", isRequired: true) {
            Scope(rawValue: $0) == nil ? "must be one of \(allowed)" : nil
        }.compactMap { Scope(rawValue: $0.text) }
        if fields.count(of: "scopes") == 0 {
            fields.report("scopes", "must name at least one of \(allowed)")
        }

        let flows = fields.flowFilter()
        if flows.names?.isEmpty == false, scopes.contains(.operate) {
            fields.report(
                "flows",
                "cannot limit the scope operate, whose backups hold every flow; use a separate client"
            )
        } else if flows.names?.isEmpty == false, scopes.contains(.unlock) {
            fields.report(
                "flows",
                "cannot limit the scope unlock, which ends a subject's locks in every flow; use a separate client"
            )
        }

        var expiry: UInt64?
        _ = fields.string("expires_at", default: "") {
            expiry = RFC3339.parse($0) ?? RFC3339.parse($0 + "T00:00:00Z")
            return expiry == nil ? "must be a time such as 2030-01-31T12:00:00Z, or a date" : nil
        }
        fields.close()
        self.init(
            name: name,
            tokens: tokens,
            scopes: Set(scopes),
            flows: flows,
            expiresAt: expiry.map(WallTime.init(milliseconds:))
        )
    }
}
