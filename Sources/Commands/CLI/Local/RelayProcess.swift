import Client
import Configuration
import Glibc
import Reactor
import Relays

/// `verdict local relay`: carries the nodes' peer traffic and probes, each with the delay between their regions.
final class RelayProcess {
    private let cluster: LocalCluster
    private let loop: PollLoop
    private var relays: [Relay] = []

    init(_ cluster: LocalCluster) throws(CommandFailure) {
        self.cluster = cluster
        let file = try cluster.load()
        guard let plan = file.relays else { throw cluster.lacksRegions }
        if let pid = HelperProcess.relay.pid(in: cluster) {
            throw CommandFailure(.no, "the relay is already running (process \(pid))")
        }
        guard let matrix = RegionMatrix.known.first(where: { $0.name == plan.matrix }),
            plan.links.allSatisfy({ [$0.from, $0.to].allSatisfy((1...matrix.count).contains) })
        else { throw Self.edited(cluster) }
        do { loop = try PollLoop() } catch { throw CommandFailure(.no, "\(error)") }
        for link in plan.links {
            let node = try file.node(link.to)
            relays.append(try open(link, at: link.peer, to: SocketAddress(node.peer)?.port))
            relays.append(try open(link, at: link.http, to: node.origin?.port))
        }
        relays.forEach(matrix.delay)
    }

    private static func edited(_ cluster: LocalCluster) -> CommandFailure {
        CommandFailure(
            .usage,
            "\(cluster.clusterFile): relays does not fit the nodes; create the cluster again"
        )
    }

    private func open(_ link: RelayPlan.Link, at port: Int, to target: UInt16?)
        throws(CommandFailure) -> Relay
    {
        guard let port = UInt16(exactly: port), let target else { throw Self.edited(cluster) }
        do {
            return try Relay(
                loop: loop,
                from: link.from,
                to: link.to,
                port: port,
                target: loopback(Int(target))
            )
        } catch {
            throw CommandFailure(.no, "\(error); free that port, or use another --base-port")
        }
    }

    /// Relays until SIGINT or SIGTERM; it begins without cuts.
    func run() throws(CommandFailure) {
        try cluster.locked { () throws(CommandFailure) in
            var file = try cluster.load()
            file.relays?.cut = []
            try cluster.save(file)
        }
        // Others take the claim as the sign that the relays listen.
        try HelperProcess.relay.claim(in: cluster)
        var isStopping = false
        while !isStopping {
            do throws(SystemError) {
                // Looking for signals and cuts at every packet would delay the packets.
                try loop.run(until: loop.now + 20_000_000) { false }
            } catch {
                throw CommandFailure(.no, "\(error)")
            }
            if ClusterFile.access(cluster.pendingCutsFile) { try applyCuts() }
            isStopping = loop.nextSignal() != nil
        }
    }

    private func applyCuts() throws(CommandFailure) {
        let cut = try cluster.load().relays?.cut ?? []
        for relay in relays {
            let isCut = cut.contains(relay.from) || cut.contains(relay.to)
            guard isCut != relay.isCut else { continue }
            guard isCut else {
                // Bytes from before the cut would count as very late replies, and lengthen the nodes' timeouts.
                relay.heal(breaks: true)
                continue
            }
            relay.cut()
            // A probe would take an accepted connection for a sign of life, and a peer for a very slow link.
            do { try relay.dropConnections() } catch { throw CommandFailure(.no, "\(error)") }
        }
        unsafe unlink(cluster.pendingCutsFile)
    }
}
