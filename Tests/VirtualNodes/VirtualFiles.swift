@testable import TestSupport

/// The files of a virtual cluster, in the layout of `verdict local init`.
enum VirtualFiles {
    static func document(nodes count: Int) -> ClusterDocument {
        ClusterDocument(
            nodes: (1...count).map(node),
            tokens: .init(
                ingest: "ingest-token-0001",
                read: "read-token-000001",
                operate: "operate-token-001"
            ),
            providers: .init(twilio: .init(secret: "twilio-secret-0001"))
        )
    }

    static func node(_ number: Int) -> ClusterDocument.Node {
        ClusterDocument.Node(
            node: number,
            http: "127.0.0.1:810\(number)",
            public: "http://127.0.0.1:810\(number)",
            peer: "127.0.0.1:910\(number)",
            data: "node-\(number)"
        )
    }

    static func secrets(_ cluster: ClusterDocument) -> String {
        let tokens = cluster.tokens
        return """
            {
              tokens: { ingest: ["\(tokens.ingest)"], read: ["\(tokens.read)"], operate: ["\(tokens.operate)"] },
              digest_key: "\(SecretsFixture.key)",
              signing_keys: ["\(String(SecretsFixture.key.reversed()))"],
              providers: {
                twilio: { secrets: ["\(cluster.providers.twilio.secret)"] },
                vxml: { enabled: true },
              },
            }
            """
    }

    /// The settings in which the nodes differ.
    static func identity(_ node: ClusterDocument.Node) -> String {
        """
        node: \(node.node), region: "r\(node.node)", data: "\(node.data)",
          http: "\(node.http)", public: "\(node.public)", peer: "\(node.peer)",
        """
    }

    /// An item of `peers`.
    static func peer(_ node: ClusterDocument.Node) -> String {
        #"{ node: \#(node.node), region: "r\#(node.node)", peer: "\#(node.peer)", http: "\#(node.http)" },"#
    }

    static func configuration(
        _ node: ClusterDocument.Node,
        _ cluster: ClusterDocument,
        timers: String
    ) -> String {
        let peers = cluster.nodes.map(peer)
        let request =
            "Hello, this is a call to confirm a payment. You are paying {amount} to {payee}."
        return """
            {
              cluster: "local-test", secrets: "secrets.json5",
              \(identity(node))
              peers: [\(peers.joined())], bootstrap: "automatic",
              timers: { \(timers) },
              journal: { segment_mib: 1 },
              allowed_targets: ["https://bank.example/"],
              flows: {
                login: { kind: "code", digits: 6, tries: 3 },
                app: { kind: "confirm" },
                otp: { kind: "speak", on_machine: "continue" },
                payment: {
                  kind: "approve", on_machine: "continue", decimal_mark: ".", prompt: "\(request)",
                  entry_prompt: "Press {approve_key} to approve, or {fraud_key} if you did not ask for this.",
                },
                transfer: {
                  kind: "code", full_prompt: true, fraud_key: "9", decimal_mark: ".", prompt: "\(request)",
                  entry_prompt: "Enter the code on your screen, or press {fraud_key} and then the pound key.",
                },
              },
            }
            """
    }
}
