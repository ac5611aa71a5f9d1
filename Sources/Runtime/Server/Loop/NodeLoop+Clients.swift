import API
import Configuration
import HTTP
import NodeCore
import Raft
import Reactor
import Replica

/// Connects `Node` to the clients' sockets, and probes the peers' health for it.
extension NodeLoop {
    func serve(_ context: UInt64, _ input: HTTPServer.Input) {
        // A closed connection's exchange goes before its slot is reused.
        node.takeAbandoned(&replica)
        switch input {
        case .request(let request): node.receive(request, on: context, &replica)
        case .timedOut: frontEnd.refuse(unrouted: context, .requestTimedOut)
        case .malformed(let error):
            frontEnd.metrics.malformed += 1
            frontEnd.refuse(unrouted: context, Problem(error))
        }
    }

    func probe(_ peer: NodeConfiguration.Peer) {
        let request = "GET /readyz HTTP/1.1\r\nHost: \(peer.http)\r\nConnection: close\r\n\r\n"
        do throws(SystemError) {
            try Probe.start(
                HostPort(peer.http),
                tls: tls.probeContext,
                request: Array(request.utf8),
                timeout: .seconds(2)
            ) { [mailbox] result in
                let health: PeerHealth =
                    switch result {
                    case .reached(let bytes):
                        bytes.starts(with: "HTTP/1.1 200 ".utf8) ? .ready : .notReady
                    case .unreachable: .unreachable
                    }
                mailbox.post(.probed(peer.node, health))
            }
        } catch {
            frontEnd.calls.probed(peer.node, .notReady, at: now)
        }
    }
}
