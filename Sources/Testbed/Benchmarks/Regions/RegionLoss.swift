import CLI
import Glibc
import Harness
import Relays

/// How the leader's region is lost.
package enum RegionLoss: String, CaseIterable, Sendable {
    /// Its node's process is killed: its system resets the connections.
    case killed
    /// Its node's process is stopped: connections stay, nothing answers.
    case paused
    /// Nothing passes to or from it, and nobody is told.
    case cut
    /// The others hear from it, it does not hear from them.
    case deaf
    /// It hears from the others, they do not hear from it.
    case mute
    /// Nothing passes between it and one other region.
    case cutFromOne = "cut-from-one"
    /// It reaches its peers, but no carrier, checker or webhook receiver.
    case noEgress = "no-egress"
    /// No region is lost, but a tenth of every node's requests to those services fail.
    case flaky

    /// Those that affect commits, and not only calls.
    static let ofCommits = allCases.filter { $0 != .noEgress && $0 != .flaky }

    package var words: String {
        switch self {
        case .killed: "killed"
        case .paused: "paused"
        case .cut: "cut off"
        case .deaf: "cut off one way: hears nothing"
        case .mute: "cut off one way: is not heard"
        case .cutFromOne: "cut off from one region"
        case .noEgress: "without egress"
        case .flaky: "among flaky services"
        }
    }

    /// Whether the node of the lost region still runs and takes requests.
    var runs: Bool { self != .killed && self != .paused }

    /// The links between nodes that go silent when the region of `node` is lost.
    func links(of node: Int, in matrix: RegionMatrix, _ nodes: RelayedCluster) -> [Relay] {
        let (region, distances) = (matrix.nodes(inRegionOf: node), matrix.milliseconds[node - 1])
        let border = nodes.relays.filter { region.contains($0.from) != region.contains($0.to) }
        switch self {
        case .killed, .paused, .noEgress, .flaky: return []
        case .cut: return border
        case .deaf: return border.filter { region.contains($0.to) }
        case .mute: return border.filter { region.contains($0.from) }
        case .cutFromOne:
            let farthest = (1...matrix.count).filter { !region.contains($0) }
                .max { distances[$0 - 1] < distances[$1 - 1] }
            let other = farthest.map(matrix.nodes(inRegionOf:)) ?? []
            return border.filter { other.contains($0.from) || other.contains($0.to) }
        }
    }

    func begin(at node: Int, in matrix: RegionMatrix, _ nodes: RelayedCluster) throws {
        for lost in matrix.nodes(inRegionOf: node) where !runs {
            nodes.process(of: lost)?.send(self == .killed ? SIGKILL : SIGSTOP)
        }
        let links = links(of: node, in: matrix, nodes)
        for link in links { link.cut() }
        // A probe needs both directions.
        for probe in nodes.probeRelays
        where links.contains(where: { Set([$0.from, $0.to]) == [probe.from, probe.to] }) {
            probe.cut()
            try probe.dropConnections()
        }
    }

    func end(at node: Int, in matrix: RegionMatrix, _ nodes: RelayedCluster) throws {
        for lost in matrix.nodes(inRegionOf: node) where !runs {
            if self == .killed {
                try nodes.start(lost)
            } else {
                nodes.process(of: lost)?.send(SIGCONT)
            }
        }
        for relay in nodes.relays + nodes.probeRelays where relay.isCut {
            relay.heal(breaks: false)
        }
    }
}
