internal import HTTP

/// The body of `POST /v1/cluster/leader`.
package struct LeaderBody {
    package var node: UInt32
    /// A follower passes the request to the leader instead of refusing it.
    package var forwards: Bool

    init(_ body: JSONNode, members: [String]) throws(Problem) {
        let object = try StrictObject(body, members: members)
        guard let node: UInt32 = try object.integer("node", expected: "a node number"), node > 0
        else { throw .invalid(field: "node", "must be a node number, 1 or more") }
        self.node = node
        forwards = try object.flag("forward") == true
    }
}
