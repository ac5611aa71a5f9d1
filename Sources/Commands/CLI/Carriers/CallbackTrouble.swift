import Client

/// What `verdict status --json` shows of callbacks that were refused or never came.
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
}
