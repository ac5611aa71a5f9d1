internal import HTTP

/// The body of `POST /v1/cluster/leader`.
struct LeaderBody {
    var node: UInt32
    init(_ body: JSONNode) throws(Problem) {
        let object = try StrictObject(body, members: ["node"])
        guard let node: UInt32 = try object.integer("node", expected: "a node number"), node > 0
        else { throw .invalid(field: "node", "must be a node number, 1 or more") }
        self.node = node
    }
}
