import API
import Configuration
import NodeCore
import Raft
import Reactor
import Replica
import TLS
import Telemetry

/// This node's connections to its peers, over which it sends: resolves, dials, greets and redials.
final class PeerDialer {
    private(set) var handshakeFailures: UInt64 = 0
    private(set) var links: [PeerLink] = []
    /// The link whose frames are being decoded.
    private(set) var decoding: PeerLink?
    private let tls: NodeTLS
    private let cluster: String
    private let node: NodeID
    private let incarnation: UInt64
    private let poller: Poller
    private let mailbox: Mailbox<LoopMessage>
    private let log: Log
    private let configured: [NodeConfiguration.Peer]
    /// The host from which a peer has connected to this node, if it has.
    private let sourceHost: (NodeID) -> String?
    private var lastGeneration: UInt64 = 0
    private var now: Instant
    private var readBuffer = [UInt8](repeating: 0, count: 256 * 1024)
    private var events: [PeerEvent] = []

    init(
        _ configuration: NodeConfiguration,
        incarnation: UInt64,
        tls: NodeTLS,
        poller: Poller,
        mailbox: Mailbox<LoopMessage>,
        log: Log,
        at now: Instant,
        sourceHost: @escaping (NodeID) -> String?
    ) {
        cluster = configuration.cluster
        node = configuration.node
        configured = configuration.peers
        self.incarnation = incarnation
        self.tls = tls
        self.poller = poller
        self.mailbox = mailbox
        self.log = log
        self.now = now
        self.sourceHost = sourceHost
    }

    func setTime(_ now: Instant) { self.now = now }

    func nextEvent() -> PeerEvent? {
        while events.isEmpty, let decoding { decodeReply(on: decoding) }
        return events.isEmpty ? nil : events.removeFirst()
    }

    /// Links to the members and no others; this node's own `peers` setting names the first address to try.
    func follow(_ membership: Membership) {
        for link in links where !link.isProbe && membership[link.peer] == nil {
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

    private var freeSlot: Int { (0...).first { link(at: $0) == nil } ?? 0 }
    private func link(at slot: Int) -> PeerLink? { links.first { $0.slot == slot } }

    private func drop(_ link: PeerLink) {
        link.stream?.close()
        link.stream = nil
        link.decoder = FrameDecoder()
        links.removeAll { $0 === link }
    }

    func link(to peer: NodeID) -> PeerLink? {
        links.first { $0.peer == peer && !$0.isProbe }
    }

    func disconnect(_ peer: NodeID, because reason: String) {
        if let link = link(to: peer), link.isUp { fail(link, reason) }
    }

    func closeLinksThatTLSRefuses(because reason: String) {
        for link in links {
            // TLS starts once TCP has connected, with the settings of that time.
            if case .connecting = link.state { continue }
            guard let stream = link.stream else { continue }
            if !tls.stillAllows(stream.tls, with: link.peer, isOutbound: true) {
                fail(link, reason)
            }
        }
    }

    /// A peer has made a new connection to this node.
    func peerConnected(_ peer: NodeID) {
        guard let link = link(to: peer) else { return }
        // The peer has redialled first. Its bytes would now hide that the link to it was dropped too.
        redial(link, ifSilentFor: PeerLink.silenceTimeout / 2)
        // The peer is back, so the link to it need not wait for its backoff.
        if case .down = link.state {
            link.backoff = PeerLink.firstBackoff
            link.state = .down(until: now)
        }
    }

    // MARK: Links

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
    func watchDelivery(_ message: PeerMessage, from peer: NodeID) {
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
            let source = link.isProbe ? nil : sourceHost(link.peer)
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
            lastGeneration = (lastGeneration + 1) & PollToken.generationMask
            link.generation = lastGeneration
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
                decoding = link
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
            case (nil, _): decoding = nil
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

    func finishHandshake(on link: PeerLink, _ refusal: IdentityRefusal?) {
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
        link.backoff = min(link.backoff * 2, longestPeerBackoff)
    }
}
