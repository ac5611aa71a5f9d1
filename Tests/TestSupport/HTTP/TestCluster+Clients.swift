import HTTP

extension TestCluster {
    static func token(of client: String) -> String { "planted-token-of-\(client)" }

    /// Adds clients to the secrets file: their settings besides `tokens`, by name.
    func add(clients: [String: String]) throws {
        let entries = clients.map { "\($0): { tokens: ['\(Self.token(of: $0))'], \($1) }," }
        try edit(secretsFile) {
            $0.replacingFirst("digest_key:", with: "clients: { \(entries.joined()) }, digest_key:")
        }
    }

    func send(
        as client: String,
        _ method: String,
        _ target: String,
        _ body: String? = nil,
        key: String? = nil,
        at node: Int = 1
    ) throws -> Response {
        try send(
            method,
            target,
            at: node,
            token: Self.token(of: client),
            headers: key.map { [("Idempotency-Key", $0)] } ?? [],
            body: body
        )
    }

    /// Adds clients with every usual set of rights, and starts all nodes.
    func startWithClients() throws {
        try add(clients: [
            "backend": "scopes: ['open']", "ivr": "scopes: ['report']",
            "approver": "scopes: ['decide']", "oncall": "scopes: ['operate']",
            "portal": "scopes: ['open', 'read']",
            "shop": "scopes: ['open', 'report', 'decide', 'read'], flows: ['app']",
            "former": "scopes: ['read'], expires_at: '2020-01-01T00:00:00Z'",
        ])
        for node in numbers { try start(node) }
        try awaitReady()
    }

    func report(
        as client: String,
        _ attempt: String,
        _ body: String,
        key: String? = nil,
        at node: Int = 1
    ) throws -> Response {
        try send(as: client, "POST", "/v1/attempts/\(attempt)/callbacks", body, key: key, at: node)
    }
}
