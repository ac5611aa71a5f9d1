import API
import Configuration
import HTTP
import Raft
import Reactor
import Replica
import Requests

/// Connects `FrontEnd` to the sockets, and starts the I/O that it asks for.
extension NodeLoop {
    /// Nanoseconds of an iteration for waiting readers, their socket writes included; the rest wait for the next one.
    private static let readerTime: UInt64 = 250_000

    func serve(_ context: UInt64, _ input: HTTPServer.Input) {
        // A closed connection's exchange goes before its slot is reused.
        takeAbandoned()
        switch input {
        case .request(let request):
            if let exchange = frontEnd.receive(request, on: context, &replica) {
                administer(request, exchange)
            }
        case .timedOut: frontEnd.refuse(unrouted: context, .requestTimedOut)
        case .malformed(let error):
            frontEnd.metrics.malformed += 1
            frontEnd.refuse(unrouted: context, Problem(error))
        }
    }

    func resume(_ context: UInt64, _ event: RequestHandler.Event) {
        guard let actions = administration.resume(context, event, &replica, at: frontEnd.clocks)
        else { return frontEnd.resume(context, event, &replica) }
        needsTurn = true
        perform(actions)
    }

    func takeAbandoned() {
        while let context = http.nextAbandoned() {
            administration.abandon(context)
            frontEnd.abandon(context, &replica)
        }
    }

    func startActions() {
        while let action = frontEnd.nextAction() {
            switch action {
            case .check(let order, let context):
                checkers.send(
                    order,
                    context: context,
                    secrets,
                    keys: keys,
                    at: now,
                    wall: clusterTime
                )
            case .probe(let peer): probe(peer)
            }
        }
    }

    /// Runs after an iteration's other output is sent, so that live calls go first.
    func serveReaders(isSweep: Bool) {
        func flush() {
            http.flush()
            takeAbandoned()
        }
        while frontEnd.serveBulkRead(&replica) { flush() }
        while let context = http.nextWoken() { frontEnd.wake(context) }
        frontEnd.wakeReaders(isSweep: isSweep, replica)
        if isSweep { flush() }
        guard frontEnd.waitingReaders.count > 0 else { return }
        let end = frontEnd.shutdown.isRequested ? .max : Clock.monotonic() + Self.readerTime
        var hasTime = true
        while hasTime, frontEnd.serveReader(&replica) {
            flush()
            hasTime = Clock.monotonic() < end
        }
        if !hasTime || http.hasWoken { needsTurn = true }
    }

    private func probe(_ peer: NodeConfiguration.Peer) {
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
