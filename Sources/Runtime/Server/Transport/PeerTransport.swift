import API
import Configuration
import Raft
import Reactor
import Replica
import TLS
import Telemetry

/// TCP between nodes: each node connects to each other one, says hello, and sends over that connection only.
///
/// After each call the owner takes `nextEvent()` until it is nil. Frames are decoded one at a time, so a hello is judged
/// before the frame behind it.
final class PeerTransport {
    enum Event {
        /// A connection to the peer is open; the owner calls `greet`.
        case opened(NodeID)
        /// A peer has identified itself; the owner calls `finishHandshake`.
        indirect case handshake(NodeID, incarnation: UInt64, PeerIdentity?)
        case connected(NodeID)
        /// `isBroken`: the peer's system says that the process is gone.
        case disconnected(NodeID, isBroken: Bool)
        case refused(by: NodeID, String, RefusalKind)
        case message(PeerMessage, from: NodeID)
        /// A node asks who listens here; the owner calls `answerProbe`.
        case probeReceived
        /// The identity of the node that `probe` has asked, or why there is none.
        indirect case probeEnded(Result<PeerIdentity, ProbeFailure>)
    }
    private enum Source {
        case link(PeerLink)
        case inbound(InboundPeer)
    }

    /// Connections without an accepted hello, at most.
    private static let maxUnidentified = 64
    /// Bytes buffered for such a connection, at most; only a known peer may send large frames.
    private static let maxGreetingBytes = 4096

    /// Peers that were refused because of their data directory.
    private(set) var refusedPeers: UInt64 = 0
    private(set) var handshakeFailures: UInt64 = 0
    private let tls: NodeTLS
    private let cluster: String
    private let node: NodeID
    private let incarnation: UInt64
    private let poller: Poller
    private let mailbox: Mailbox<LoopMessage>
    private let log: Log
    private let acceptor: Acceptor
    private let configured: [NodeConfiguration.Peer]
    private var links: [PeerLink] = []
    private var hasChangedMembers = false
    private var inbound: [InboundPeer?] = []
    private var lastGeneration: UInt64 = 0
    private var now: Instant
    private var readBuffer = [UInt8](repeating: 0, count: 256 * 1024)
    private var events: [Event] = []
    /// The connection whose frames are being decoded.
    private var source: Source?
    // Anybody can connect, and a refused peer retries each second: these limit the log's rate.
    private var unidentifiedLines = LineLimit(perSecond: 5)
    private var loggedRefusals: [NodeID: (reason: String, at: Instant)] = [:]
    private var floodLoggedAt: Instant?

    init(
        _ configuration: NodeConfiguration,
        incarnation: UInt64,
        tls: NodeTLS,
        poller: Poller,
        mailbox: Mailbox<LoopMessage>,
        log: Log,
        at now: Instant
    ) throws(SystemError) {
        cluster = configuration.cluster
        node = configuration.node
        self.incarnation = incarnation
        self.tls = tls
        self.poller = poller
        self.mailbox = mailbox
        self.log = log
        self.now = now
        acceptor = try Acceptor(
            configuration.peerListen,
            .peerListener,
            poller: poller,
            log: log,
            component: "peer"
        )
        configured = configuration.peers
    }

    /// Links to the members and no others; this node's own `peers` setting names the first address to try.
    func follow(_ membership: Membership) {
        hasChangedMembers = membership.index > .zero
        for link in links where !link.isProbe && membership[link.peer] == nil {
            if let connection = connection(from: link.peer) { close(connection, nil) }
            drop(link)
        }
        for member in membership.members where member.node != node {
            let own = configured.first { $0.node == member.node }?.address
            let addresses = [own, SocketAddress(member.peerAddress)].compactMap {
                $0.map(HostPort.init)
            }
            guard !addresses.isEmpty else { continue }
            guard let link = link(to: member.node) else {
                links.append(PeerLink(peer: member.node, candidates: addresses, slot: freeSlot))
                continue
            }
            link.candidates = link.address == addresses[0] ? addresses : addresses.reversed()
        }
    }

    /// Asks whether a node of this cluster listens at an address; `probeEnded` follows, unless another probe does first.
    func probe(_ peer: NodeID, at address: SocketAddress) {
        for link in links where link.isProbe { drop(link) }
        links.append(
            PeerLink(peer: peer, candidates: [HostPort(address)], slot: freeSlot, isProbe: true)
        )
    }

    func answerProbe(identity: PeerIdentity?) {
        guard case .inbound(let connection) = source else { return }
        _ = reply(.welcome(incarnation: incarnation, identity: identity), on: connection)
        close(connection, nil)
    }

    private var freeSlot: Int { (0...).first { link(at: $0) == nil } ?? 0 }
    private func link(at slot: Int) -> PeerLink? { links.first { $0.slot == slot } }

    private func drop(_ link: PeerLink) {
        link.stream?.close()
        link.stream = nil
        link.decoder = FrameDecoder()
        links.removeAll { $0 === link }
    }

    var port: UInt16 { acceptor.port }
    /// When `connectDueLinks` has work next.
    var deadline: Instant { links.reduce(.distantFuture) { min($0, $1.deadline) } }

    var memberLinks: [PeerLink] { links.filter { !$0.isProbe } }

    /// Poll tokens of the connections that carry peers' messages.
    var inboundTokens: [UInt64] {
        links.compactMap { connection(from: $0.peer) }.map {
            PollToken.make(.peerInbound, slot: $0.slot, generation: $0.generation)
        }
    }

    /// The incarnation of the process that is connected as this peer.
    func incarnation(of peer: NodeID) -> UInt64? { connection(from: peer)?.hello?.incarnation }

    func setTime(_ now: Instant) { self.now = now }

    func nextEvent() -> Event? {
        while events.isEmpty, let source {
            switch source {
            case .link(let link): decodeReply(on: link)
            case .inbound(let connection): if let event = decode(on: connection) { return event }
            }
        }
        return events.isEmpty ? nil : events.removeFirst()
    }

    /// Accepts the peer of the last `handshake` event, unless there is a refusal; `identity` is this node's.
    func finishHandshake(refusal: IdentityRefusal?, identity: PeerIdentity?) {
        switch source {
        case .link(let link): finishHandshake(on: link, refusal)
        case .inbound(let connection): finishHandshake(on: connection, refusal, identity)
        case nil: fatalError("invariant broken: no handshake is in progress")
        }
    }

    /// Closes both connections of a peer that was readmitted with a new data directory.
    func disconnect(_ peer: NodeID) {
        let reason = "peer was readmitted with a new data directory"
        if let connection = connection(from: peer) { close(connection, reason) }
        if let link = link(to: peer), link.isUp { fail(link, reason) }
    }

    /// Closes the connections that reloaded TLS settings would refuse; they are dialled again.
    func applyTLSSettings() {
        let reason = "peer_tls has changed"
        for link in links {
            guard let stream = link.stream else { continue }
            if !tls.stillAllows(stream.tls, with: link.peer, isOutbound: true) {
                fail(link, reason)
            }
        }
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

    private func link(to peer: NodeID) -> PeerLink? {
        links.first { $0.peer == peer && !$0.isProbe }
    }

    private func connection(from peer: NodeID) -> InboundPeer? {
        inbound.first { $0?.peer == peer } ?? nil
    }

    private func makeGeneration() -> UInt64 {
        lastGeneration = (lastGeneration + 1) & PollToken.generationMask
        return lastGeneration
    }

    // MARK: Outbound

    /// Starts, restarts and times out links.
    func connectDueLinks() {
        for link in links where link.deadline <= now {
            switch link.state {
            case .down: connect(link)
            case .resolving: lookupFailed(link, "the DNS lookup timed out")
            default: fail(link, "connection or handshake timed out")
            }
        }
    }

    /// Redials peers that have fallen silent, since a firewall may drop a connection without a reset.
    ///
    /// Bytes count, not messages, so a slow link stays up. `replyTimeout` is in nanoseconds.
    func redialSilentLinks(replyTimeout: UInt64) {
        let limit = PeerLink.silenceTimeout + .nanoseconds(replyTimeout)
        for link in links { redial(link, ifSilentFor: limit) }
    }

    private func redial(_ link: PeerLink, ifSilentFor limit: Duration) {
        guard link.isUp, let heard = link.heardAt, heard.advanced(by: limit) <= now else { return }
        fail(link, "the peer has sent nothing for \(now.nanoseconds(since: heard) / 1_000_000) ms")
    }

    /// Redials a peer that is heard, but does not hear this node.
    private func watchDelivery(_ message: PeerMessage, from peer: NodeID) {
        switch message {
        case .pong(let sentAt, _, _): link(to: peer)?.delivery.answered(pingSentAt: sentAt)
        case .roundTrips(let report):
            guard let link = link(to: peer), link.isUp,
                let own = report.items.first(where: { $0.node == node }),
                link.delivery.isLost(silence: .milliseconds(own.silence), at: now)
            else { return }
            fail(
                link,
                "the peer receives nothing over this connection; check any proxy or firewall between the nodes"
            )
        default: break
        }
    }

    /// Connects to the peer's next address; a host name is resolved again once all its addresses have been tried.
    private func connect(_ link: PeerLink) {
        do throws(SystemError) {
            let source =
                link.isProbe ? nil : connection(from: link.peer)?.stream.remoteAddress?.host
            guard let address = link.addresses.next(for: link.address, source: source) else {
                link.state = .resolving(since: now)
                guard !link.addresses.isLookingUp else { return }
                try Resolver.lookUp(link.address) { [mailbox, slot = link.slot] in
                    mailbox.post(.resolved(slot: slot, $0))
                }
                return link.addresses.lookupBegan()
            }
            let descriptor = try Socket.connect(to: address, isWideArea: true)
            Socket.limitUnacknowledged(descriptor, milliseconds: 5000)
            link.generation = makeGeneration()
            link.state = .connecting(since: now)
            link.stream = try ByteStream(
                descriptor,
                poller: poller,
                token: PollToken.make(.peerOutbound, slot: link.slot, generation: link.generation),
                interest: [.read, .write]
            )
        } catch {
            fail(link, "\(error)")
        }
    }

    func resolved(slot: Int, _ result: Result<[ResolvedAddress], SystemError>) {
        guard let link = link(at: slot), link.addresses.isLookingUp else { return }
        link.addresses.lookupEnded(with: try? result.get())
        guard case .resolving = link.state else { return }
        switch result {
        case .success: connect(link)
        case .failure(let error): lookupFailed(link, "\(error)")
        }
    }

    private func lookupFailed(_ link: PeerLink, _ reason: String) {
        guard link.addresses.hasFallback else { return fail(link, reason) }
        if !link.addresses.isFallingBack {
            log.warning(
                "peer",
                "cannot resolve a peer; trying its last working address; check DNS",
                ["peer": .number(Int64(link.peer.number)), "reason": .text(reason)]
            )
        }
        link.addresses.fallBack()
        connect(link)
    }

    func linkIsReady(_ event: Poller.Event) {
        guard let link = link(at: PollToken.slot(event.token)),
            link.generation == PollToken.generation(event.token), let stream = link.stream
        else { return }
        if case .connecting = link.state {
            guard event.isWritable else { return }
            let code = stream.connectionError
            guard code == 0 else {
                let advice = ResolvedAddress.advice(after: code, at: link.addresses.resolved)
                return fail(link, SystemError("connect", code: code).description + advice)
            }
            if let session = tls.session(dialing: link.peer) { stream.startTLS(session) }
            link.state = .greeting(since: now)
            guard link.isProbe else { return events.append(.opened(link.peer)) }
            var hello = Hello(cluster: cluster, from: node, to: link.peer, incarnation: incarnation)
            hello.isProbe = true
            return PeerFrame.hello(hello).encode(into: &stream.output.bytes)
        }
        if event.isReadable {
            let transfer = stream.read(into: &readBuffer)
            if case .bytes(let count) = transfer {
                link.decoder.feed(readBuffer[..<count])
                source = .link(link)
            }
            check(transfer, of: "read", on: link)
        }
        if event.isWritable { flush(link) }
    }

    func greet(_ peer: NodeID, identity: PeerIdentity?) {
        guard let stream = link(to: peer)?.stream else { return }
        let hello = Hello(
            cluster: cluster,
            from: node,
            to: peer,
            incarnation: incarnation,
            identity: identity
        )
        PeerFrame.hello(hello).encode(into: &stream.output.bytes)
    }

    private func decodeReply(on link: PeerLink) {
        do throws(WireError) {
            switch (try link.decoder.next(), link.state) {
            case (nil, _): source = nil
            case (.helloReply(.welcome(_, let identity?)), _) where link.isProbe:
                events.append(.probeEnded(.success(identity)))
                drop(link)
            case (.helloReply(.refused(let reason, _)), _) where link.isProbe: fail(link, reason)
            case (.helloReply(.welcome(let incarnation, let identity)), .greeting):
                events.append(.handshake(link.peer, incarnation: incarnation, identity))
            case (.helloReply(.refused(let reason, let kind)), .greeting):
                events.append(.refused(by: link.peer, reason, kind))
                fail(link, "refused by the peer: \(reason)")
            default: fail(link, "unexpected frame")
            }
        } catch {
            fail(link, "\(error)")
        }
    }

    private func finishHandshake(on link: PeerLink, _ refusal: IdentityRefusal?) {
        if let refusal { return fail(link, "peer refused: \(refusal)") }
        link.state = .up
        link.addresses.handshakeSucceeded()
        link.heardAt = nil
        link.delivery = DeliveryWatch(upSince: now)
        link.backoff = PeerLink.firstBackoff
        link.loggedFailure = nil
        link.tlsFailure = nil
        log.info(
            "peer",
            "link up",
            ["peer": .number(Int64(link.peer.number)), "address": .text("\(link.address)")]
        )
        events.append(.connected(link.peer))
    }

    func send(_ envelope: ReplicaOutput.Envelope) {
        guard let link = link(to: envelope.to), link.isUp, let stream = link.stream,
            stream.output.count < PeerLink.maxQueuedBytes
        else { return }
        let before = stream.output.count
        PeerFrame.message(envelope.message).encode(into: &stream.output.bytes)
        link.delivery.sent(bytes: stream.output.count - before, at: now)
    }

    func flush() {
        for link in links where link.stream?.output.isEmpty == false { flush(link) }
    }

    private func flush(_ link: PeerLink) {
        guard let (sent, stop) = link.stream?.flush() else { return }
        link.bytesSent += UInt64(sent)
        check(stop, of: "write", on: link)
    }

    private func check(_ transfer: Transfer?, of call: String, on link: PeerLink) {
        switch transfer {
        case .closed: fail(link, "closed by the peer", isBroken: true)
        case .failed(let code):
            fail(
                link,
                link.stream?.describeFailure(of: call, code: code) ?? "",
                isBroken: SystemError.meansReset(code)
            )
        case .bytes, .wouldBlock, nil: break
        }
    }

    /// Takes a link down and schedules the next try.
    private func fail(_ link: PeerLink, _ reason: String, isBroken: Bool = false) {
        guard !link.isProbe else {
            // A host name may have further addresses.
            guard link.addresses.isExhausted else {
                link.stream?.close()
                return connect(link)
            }
            events.append(.probeEnded(.failure(ProbeFailure(reason: reason))))
            return drop(link)
        }
        link.tlsFailure = link.isUp ? nil : link.stream?.tls?.failure?.description
        if link.tlsFailure != nil { handshakeFailures += 1 }
        if link.isUp { events.append(.disconnected(link.peer, isBroken: isBroken)) }
        if link.isUp || link.loggedFailure != reason {
            log.warning(
                "peer",
                "link down",
                [
                    "peer": .number(Int64(link.peer.number)),
                    "address": .text("\(link.address)"), "reason": .text(reason),
                ]
            )
            link.loggedFailure = reason
        }
        link.stream?.close()
        link.stream = nil
        link.decoder = FrameDecoder()
        if !link.isUp, link.addresses.isExhausted, !link.addresses.hasDialledSource {
            link.candidates.reverse()
        }
        link.state = .down(until: now.advanced(by: link.backoff))
        link.backoff = min(link.backoff * 2, PeerLink.longestBackoff)
    }

    // MARK: Inbound

    /// Accepts a few connections; the rest wait for the next iteration, since a flood may never end.
    func accept() {
        for _ in 0..<16 {
            guard let descriptor = acceptor.accept(at: now) else { return }
            evictUnidentified()
            let slot = inbound.firstIndex { $0 == nil } ?? inbound.count
            if slot == inbound.count { inbound.append(nil) }
            let generation = makeGeneration()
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
        guard waiting.count >= PeerTransport.maxUnidentified,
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

    func readInbound(token: UInt64) {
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
        let link = connection.peer.flatMap(link(to:))
        let before = connection.stream.socketBytesRead
        let transfer = connection.stream.read(into: &readBuffer)
        if connection.stream.socketBytesRead > before { link?.heardAt = now }
        switch transfer {
        case .bytes(let count):
            link?.bytesReceived += UInt64(count)
            connection.decoder.feed(readBuffer[..<count])
            source = .inbound(connection)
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

    private func decode(on connection: InboundPeer) -> Event? {
        do throws(WireError) {
            switch (try connection.decoder.next(), connection.peer) {
            case (.message(let message), let peer?):
                watchDelivery(message, from: peer)
                return .message(message, from: peer)
            case (.hello(let hello), nil):
                if let reason = tls.objection(to: connection.stream.tls, speakingFor: hello.from) {
                    handshakeFailures += 1
                    close(connection, reason)
                    return nil
                }
                if let reason = mismatch(in: hello) {
                    refuse(connection, reason, .other, isLogged: true)
                    return nil
                }
                if hello.isProbe { return .probeReceived }
                connection.hello = hello
                tls.noteHandshake(connection.stream.tls, with: hello.from)
                return .handshake(hello.from, incarnation: hello.incarnation, hello.identity)
            case (nil, nil) where connection.decoder.bufferedBytes > PeerTransport.maxGreetingBytes:
                close(connection, "too much data before the handshake")
            case (nil, _): source = nil
            default: close(connection, "unexpected frame")
            }
        } catch {
            close(connection, "\(error)")
        }
        return nil
    }

    private func mismatch(in hello: Hello) -> String? {
        if hello.cluster != cluster {
            return "it is of cluster \"\(hello.cluster)\", this node of \"\(cluster)\""
        }
        if hello.to != node {
            return "it looks for node \(hello.to.number), this is node \(node.number)"
        }
        if hello.isProbe { return nil }
        if hello.from == node { return "it says it is node \(node.number), which this node is" }
        // Once members have changed, either side may know better: the replica decides.
        guard link(to: hello.from) == nil, !hasChangedMembers, hello.identity?.membership == nil
        else { return nil }
        return
            "node \(hello.from.number) is not among this node's peers: give all the same list, or use verdict member add"
    }

    private func finishHandshake(
        on connection: InboundPeer,
        _ refusal: IdentityRefusal?,
        _ identity: PeerIdentity?
    ) {
        guard let peer = connection.hello?.from else { return }
        if let refusal {
            refusedPeers += 1
            let reason = refusal.description
            let isNews =
                loggedRefusals[peer].map {
                    $0.reason != reason || $0.at.advanced(by: .seconds(60)) <= now
                } ?? true
            if isNews { loggedRefusals[peer] = (reason, now) }
            return refuse(connection, reason, refusal.kind, isLogged: isNews)
        }
        // A peer has one connection: a new one means that it gave the old one up.
        if let old = self.connection(from: peer) { close(old, nil) }
        connection.peer = peer
        // The peer has redialled first. Its bytes would now hide that the link to it was dropped too.
        if let link = link(to: peer) { redial(link, ifSilentFor: PeerLink.silenceTimeout / 2) }
        // The peer is back, so the link to it need not wait for its backoff.
        if let link = link(to: peer), case .down = link.state {
            link.backoff = PeerLink.firstBackoff
            link.state = .down(until: now)
        }
        // A new connection takes a few bytes at once, or something is wrong with it.
        if !reply(.welcome(incarnation: incarnation, identity: identity), on: connection) {
            close(connection, "cannot send the handshake reply")
        }
    }

    private func refuse(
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
        if case .inbound(let current) = source, current === connection { source = nil }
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
