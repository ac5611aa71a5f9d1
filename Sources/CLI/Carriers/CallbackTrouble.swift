import Client

/// What `verdict status` shows of callbacks that were refused or never came.
struct CallbackTrouble: Encodable, Sendable {
    private struct Node: Encodable {
        var node: Int
        var refused_signatures: [CarrierList.RefusedSignatures]
    }

    private let nodes: [Node]
    private let carriers: [CarrierList.Carrier]

    /// Fails if there is nothing to show.
    init?(_ lists: [(node: Int, list: CarrierList)], leader: Int?) {
        nodes = lists.map { Node(node: $0, refused_signatures: $1.refused_signatures ?? []) }
            .filter { !$0.refused_signatures.isEmpty }
        let newest = lists.first { $0.node == leader } ?? lists.first
        carriers = newest?.list.carriers.filter { $0.unreported_calls != nil } ?? []
        if nodes.isEmpty, carriers.isEmpty { return nil }
    }

    var lines: [String] {
        let refused = nodes.flatMap { node in
            node.refused_signatures.map {
                """
                node \(node.node) refused \($0.count) \($0.count == 1 ? "signature" : "signatures") of \($0.provider) \
                (\($0.reason)), the last at \($0.last_at); check providers.\($0.provider) and public
                """
            }
        }
        return refused
            + carriers.map {
                """
                carrier \($0.name): \($0.unreported_calls ?? 0) of its recent calls never reported (no_callback); \
                run verdict carrier test NUMBER --carrier \($0.name)
                """
            }
    }
}
