import API
import Configuration
import Raft
import Reactor
import Replica
import TLS
import Telemetry

/// The peer port: the connections over which peers send, and those that have not said who they are.
final class PeerListener {
    enum Input {
        case message(PeerMessage, from: NodeID)
        /// The connection's certificate allows this hello; the owner judges the rest of it.
        case hello(Hello)
    }

    /// Connections without an accepted hello, at most.
    private static let maxUnidentified = 64
    /// Bytes buffered for such a connection, at most; only a known peer may send large frames.
    private static let maxGreetingBytes = 4096

    /// Peers that were refused because of their data directory.
    private(set) var refusedPeers: UInt64 = 0
    private(set) var handshakeFailures: UInt64 = 0
    private let tls: NodeTLS
    private let poller: Poller
    private let log: Log
    private let acceptor: Acceptor
    private var inbound: [InboundPeer?] = []
    private var generation: UInt64 = 0
    private var now: Instant
    private var readBuffer = [UInt8](repeating: 0, count: 256 * 1024)
    /// The connection whose frames are being decoded.
    private(set) var decoding: InboundPeer?
    // Anybody can connect, and a refused peer retries each second: these limit the log's rate.
    private var unidentifiedLines = LineLimit(perSecond: 5)
    private var loggedRefusals: [NodeID: (reason: String, at: Instant)] = [:]
    private var floodLoggedAt: Instant?

    init(
        _ configuration: NodeConfiguration,
        tls: NodeTLS,
        poller: Poller,
        log: Log,
        at now: Instant
    ) throws(SystemError) {
        self.tls = tls
        self.poller = poller
        self.log = log
        self.now = now
        acceptor = try Acceptor(
            configuration.peerListen,
            .peerListener,
            poller: poller,
            log: log,
            component: "peer"
        )
    }

    var port: UInt16 { acceptor.port }

    func setTime(_ now: Instant) { self.now = now }

    func connection(from peer: NodeID) -> InboundPeer? {
        inbound.first { $0?.peer == peer } ?? nil
    }

    func disconnect(_ peer: NodeID, because reason: String?) {
        if let connection = connection(from: peer) { close(connection, reason) }
    }

    func closeConnectionsThatTLSRefuses(because reason: String) {
        for case let connection? in inbound
        where connection.hasBegun
            && !tls.stillAllows(connection.stream.tls, with: connection.peer, isOutbound: false)
        {
            close(connection, reason)
        }
    }

    /// Closes connections that have not identified themselves in time.
    ///
    /// - Returns: false if connections can no longer be accepted.
    func tick() -> Bool {
        for case let connection? in inbound
        where connection.peer == nil
            && connection.since.advanced(by: PeerLink.greetingTimeout) <= now
        {
            close(connection, "peer handshake timed out")
        }
        return acceptor.tick(at: now)
    }

    /// Accepts a few connections; the rest wait for the next iteration, since a flood may never end.
    func accept() {
        for _ in 0..<16 {
            guard let descriptor = acceptor.accept(at: now) else { return }
            evictUnidentified()
            let slot = inbound.firstIndex { $0 == nil } ?? inbound.count
            if slot == inbound.count { inbound.append(nil) }
            generation = (generation + 1) & PollToken.generationMask
            do throws(SystemError) {
                let token = PollToken.make(.peerInbound, slot: slot, generation: generation)
                let stream = try ByteStream(descriptor, poller: poller, token: token)
                // Looked up now, since a reset erases it.
                _ = stream.remoteAddress
                inbound[slot] = InboundPeer(stream, slot: slot, generation: generation, at: now)
            } catch {
                return log.error(
                    "peer",
                    "cannot poll a connection; closing it",
                    ["error": .text("\(error)")]
                )
            }
        }
    }

    /// At the limit, closes the oldest unidentified connection, silent ones first, so that a flood cannot keep a real peer out.
    private func evictUnidentified() {
        let waiting = inbound.compactMap { $0 }.filter { $0.peer == nil }
        guard waiting.count >= Self.maxUnidentified,
            let oldest = waiting.min(by: {
                ($0.hasBegun ? 1 : 0, $0.since) < ($1.hasBegun ? 1 : 0, $1.since)
            })
        else { return }
        close(oldest, nil)
        guard floodLoggedAt.map({ $0.advanced(by: .seconds(10)) <= now }) ?? true else { return }
        floodLoggedAt = now
        log.warning(
            "peer",
            "too many unidentified connections to the peer port; closing the oldest"
        )
    }

    /// Reads from a connection; `link` finds the link that keeps a peer's counters.
    func read(token: UInt64, link: (NodeID) -> PeerLink?) {
        guard let connection = inbound[PollToken.slot(token)],
            connection.generation == PollToken.generation(token)
        else { return }
        // A handshake message that the socket did not take at once.
        if connection.stream.interest.contains(.write) { _ = connection.stream.flush() }
        if !connection.hasBegun, let byte = connection.stream.peek() {
            connection.hasBegun = true
            do throws(TLSError) {
                if let session = try tls.session(acceptingFirstByte: byte) {
                    connection.stream.startTLS(session)
                }
            } catch {
                handshakeFailures += 1
                return close(connection, error.description)
            }
        }
        let link = connection.peer.flatMap(link)
        let before = connection.stream.socketBytesRead
        let transfer = connection.stream.read(into: &readBuffer)
        if connection.stream.socketBytesRead > before { link?.heardAt = now }
        switch transfer {
        case .bytes(let count):
            link?.bytesReceived += UInt64(count)
            connection.decoder.feed(readBuffer[..<count])
            decoding = connection
        case .wouldBlock: break
        case .closed:
            close(
                connection,
                connection.stream.isHandshaking ? "closed during the TLS handshake" : nil
            )
        case .failed(let code):
            close(connection, connection.stream.describeFailure(of: "read", code: code))
        }
    }

    /// Decodes one frame of the connection that was read last.
    func nextInput() -> Input? {
        guard let connection = decoding else { return nil }
        do throws(WireError) {
            switch (try connection.decoder.next(), connection.peer) {
            case (.message(let message), let peer?): return .message(message, from: peer)
            case (.hello(let hello), nil):
                guard let reason = tls.objection(to: connection.stream.tls, speakingFor: hello.from)
                else { return .hello(hello) }
                handshakeFailures += 1
                close(connection, reason)
            case (nil, nil) where connection.decoder.bufferedBytes > Self.maxGreetingBytes:
                close(connection, "too much data before the handshake")
            case (nil, _): decoding = nil
            default: close(connection, "unexpected frame")
            }
        } catch {
            close(connection, "\(error)")
        }
        return nil
    }

    // MARK: Handshakes

    /// The hello is meant for this node, and waits for the replica's verdict.
    func beginHandshake(_ hello: Hello, on connection: InboundPeer) {
        connection.hello = hello
        tls.noteHandshake(connection.stream.tls, with: hello.from)
    }

    /// Makes this the peer's one connection: a new one means that it gave the old one up.
    func identify(_ connection: InboundPeer, as peer: NodeID) {
        disconnect(peer, because: nil)
        connection.peer = peer
    }

    func welcome(_ connection: InboundPeer, with welcome: HelloReply) {
        // A new connection takes a few bytes at once, or something is wrong with it.
        if !reply(welcome, on: connection) { close(connection, "cannot send the handshake reply") }
    }

    func answerProbe(on connection: InboundPeer, with welcome: HelloReply) {
        _ = reply(welcome, on: connection)
        close(connection, nil)
    }

    func refuse(_ connection: InboundPeer, of peer: NodeID, _ refusal: IdentityRefusal) {
        refusedPeers += 1
        let reason = refusal.description
        let isNews =
            loggedRefusals[peer].map {
                $0.reason != reason || $0.at.advanced(by: .seconds(60)) <= now
            } ?? true
        if isNews { loggedRefusals[peer] = (reason, now) }
        refuse(connection, reason, refusal.kind, isLogged: isNews)
    }

    func refuse(
        _ connection: InboundPeer,
        _ reason: String,
        _ kind: RefusalKind,
        isLogged: Bool
    ) {
        _ = reply(.refused(reason, kind: kind), on: connection)
        close(connection, isLogged ? reason : nil)
    }

    private func reply(_ reply: HelloReply, on connection: InboundPeer) -> Bool {
        PeerFrame.helloReply(reply).encode(into: &connection.stream.output.bytes)
        return connection.stream.flush().stop == nil
    }

    /// Closes a connection to the peer port; a reason is logged.
    private func close(_ connection: InboundPeer, _ reason: String?) {
        connection.stream.close()
        inbound[connection.slot] = nil
        if connection.stream.isHandshaking { handshakeFailures += 1 }
        if decoding === connection { decoding = nil }
        guard let reason, connection.peer != nil || unidentifiedLines.allows(at: now) else {
            return
        }
        log.warning(
            "peer",
            "connection refused or closed",
            [
                "peer": .number(Int64(connection.hello?.from.number ?? 0)),
                "address": .text(connection.stream.remoteAddress?.description ?? "unknown"),
                "reason": .text(reason),
                "left_out_before": .number(Int64(unidentifiedLines.takeLeftOut())),
            ]
        )
    }
}
