/// The relays between the nodes of a local cluster with regions: `relays` in `cluster.json`.
package struct RelayPlan: Encodable, Sendable {
    /// The ports at which one node reaches another.
    package struct Link: Encodable, Sendable {
        package var from: Int
        package var to: Int
        /// Leads to the peer address of `to`.
        package var peer: Int
        /// Leads to the HTTP address of `to`, which `from` probes while it has no majority.
        package var http: Int

        package init(from: Int, to: Int, peer: Int, http: Int) {
            self.from = from
            self.to = to
            self.peer = peer
            self.http = http
        }
    }

    /// The name of the regions' round-trip matrix.
    package var matrix: String
    package var links: [Link]
    /// The nodes that are cut off.
    package var cut: [Int] = []

    package init(matrix: String, links: [Link]) {
        self.matrix = matrix
        self.links = links
    }
}
