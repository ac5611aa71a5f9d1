@testable import TestSupport
import HTTP
import Raft
import Replica
import Testing

extension VirtualCluster {
    /// Stops a node, and gives it another disk.
    ///
    /// - Returns: the disk that it had.
    @discardableResult
    fileprivate func replaceDisk(of node: Int, with disk: MemoryDisk = MemoryDisk()) -> MemoryDisk {
        kill(node)
        return exchange(&replicas.members[node - 1].disk, with: disk)
    }

    fileprivate func operate(_ path: String, _ body: String? = nil, at node: Int) throws -> Response
    {
        let connection = try connect(node)
        try connection.send(
            Wire.request("POST", "/v1/cluster/" + path, token: document.tokens.operate, body: body)
        )
        return try connection.answer()
    }

    fileprivate func readmit(_ node: Int, at other: Int) throws {
        replicas.run(for: .seconds(3))
        let response = try operate("readmit", #"{"node":\#(node)}"#, at: other)
        try #require(response.status == 200, "\(response.text)")
        reconnect()
        try awaitReady()
    }

    /// Virtual nodes do not greet a peer again that has refused them.
    fileprivate func reconnect() {
        replicas.run(for: .seconds(1))
        for node in numbers {
            for other in 1..<node { replicas.resetLink(node - 1, other - 1) }
        }
    }
}

@Suite("a cluster is founded once")
struct FoundingTests {
    @Test("founders that return with --join elect a leader")
    func joiningFounders() throws {
        try withCluster { cluster in
            try cluster.replicas.elect(0)
            for node in [2, 3] {
                cluster.replaceDisk(of: node)
                try cluster.join(node)
                try cluster.readmit(node, at: 1)
            }
            cluster.kill(1)
            try cluster.awaitReady([2, 3])
        }
    }
}
