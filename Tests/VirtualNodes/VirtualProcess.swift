@testable import TestSupport
import API
import HTTP
import NodeCore
import Raft
import Verification

/// What outlasts the restart of a virtual node after a snapshot or a rebuild, as a server's process does.
final class VirtualProcess: NodeProcess {
    private static let diskBytes = 1 << 40

    /// It was started as with `--join`.
    let joins: Bool
    var totals: MetricTotals = [:]
    /// Those of its current node.
    var links: VirtualLinks?
    private unowned let replicas: Cluster
    private let index: Int
    private let startedAt: Instant
    private let startMilliseconds: UInt64

    init(_ index: Int, in replicas: Cluster, joins: Bool) {
        self.index = index
        self.replicas = replicas
        self.joins = joins
        startedAt = replicas.now
        startMilliseconds = replicas.wall(index).milliseconds
    }

    var facts: ProcessFacts {
        var facts = ProcessFacts()
        facts.links = links?.facts ?? []
        facts.freeDiskBytes = replicas.members[index].disk.isFull ? 0 : Self.diskBytes
        facts.startMilliseconds = startMilliseconds
        facts.uptimeSeconds = replicas.now.nanoseconds(since: startedAt) / 1_000_000_000
        return facts
    }

    var certificateTerms: [ProcessFacts.CertificateTerm] { [] }
    var usage: ProcessUsage { ProcessUsage() }

    func consoleResponse(to route: Route) throws(Problem) -> Response { throw .unknownRoute }
}
