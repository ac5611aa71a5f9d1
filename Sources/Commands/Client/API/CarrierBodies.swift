/// What a node says of its carriers and their callbacks.
package struct CarrierList: Decodable, Sendable {
    package struct Carrier: Codable, Sendable {
        package var name: String
        package var provider: String
        /// Its circuit breaker is open; only the leader says.
        package var failing: Bool?
        /// Its placed calls of the last hour that no callback followed.
        package var unreported_calls: Int?
        /// Both are set while it is failing, or many of its recent dials are refused or unknown.
        package var failed_dials: Int?
        package var recent_dials: Int?
        /// Both are set while dials wait for their turn.
        package var waiting_dials: Int?
        package var wait_seconds: Int?
    }
    package struct RefusedSignatures: Codable, Sendable {
        package var provider: String
        package var reason: String
        package var count: UInt64
        package var last_at: String
    }
    /// The first refused callback of a test call.
    package struct RefusedTest: Decodable, Sendable {
        package var attempt: String
        package var reason: String
        package var signs_url: Bool
        package var signed_for: String?
    }
    package var carriers: [Carrier]
    package var `public`: [String]?
    package var refused_signatures: [RefusedSignatures]?
    package var refused_tests: [RefusedTest]?
}

extension ClusterFile {
    /// The lists of those nodes that give one.
    package func carrierLists(of nodes: [Node], within timeout: Duration) -> [(
        node: Int, list: CarrierList
    )] {
        nodes.compactMap { node in
            (try? send(.carriers(), to: node, within: timeout).value).map { (node.node, $0) }
        }
    }
}
