@testable import TestSupport
@testable import VirtualNodes
import Findings
import HTTP

extension VirtualCluster {
    func findings(in response: Response) throws -> [Finding] {
        struct Body: Decodable { let findings: [Finding] }
        return try (decode(response) as Body).findings
    }

    /// Lets the nodes exchange their reports first.
    func findings(at node: Int = 1) throws -> [Finding] {
        replicas.run(for: .seconds(3))
        return try findings(in: get("/v1/cluster", at: node))
    }
}
