import API
import Configuration
import NodeCore
import Raft
import Reactor
import Replica
import Telemetry

/// TCP between nodes: each node connects to each other one, says hello, and sends over that connection only.
///
/// After each call the owner takes `nextEvent()` until it is nil. Frames are decoded one at a time, so a hello is judged
/// before the frame behind it. `PeerDialer` has this node's connections, and `PeerListener` those of the peers.
final class PeerTransport {
    private let cluster: String
    private let node: NodeID
    private let incarnation: UInt64
    private let dialer: PeerDialer
    private let listener: PeerListener
    private var hasChangedMembers = false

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
        listener = try PeerListener(configuration, tls: tls, poller: poller, log: log, at: now)
        dialer = PeerDialer(
            configuration,
            incarnation: incarnation,
            tls: tls,
            poller: poller,
            mailbox: mailbox,
            log: log,
            at: now
        ) { [listener] in listener.connection(from: $0)?.stream.remoteAddress?.host }
    }

    var port: UInt16 { listener.port }
    /// Peers that were refused because of their data directory.
    var refusedPeers: UInt64 { listener.refusedPeers }
    var handshakeFailures: UInt64 { dialer.handshakeFailures + listener.handshakeFailures }
    /// When `connectDueLinks` has work next.
    var deadline: Instant { dialer.links.reduce(.distantFuture) { min($0, $1.deadline) } }
    var memberLinks: [PeerLink] { dialer.links.filter { !$0.isProbe } }

    /// Poll tokens of the connections that carry peers' messages.
    var inboundTokens: [UInt64] {
        dialer.links.compactMap { listener.connection(from: $0.peer) }.map {
            PollToken.make(.peerInbound, slot: $0.slot, generation: $0.generation)
        }
    }

    /// The incarnation of the process that is connected as this peer.
    func incarnation(of peer: NodeID) -> UInt64? {
        listener.connection(from: peer)?.hello?.incarnation
    }

    // MARK: Both directions

    func setTime(_ now: Instant) {
        dialer.setTime(now)
        listener.setTime(now)
    }

    /// Links to the members and no others.
    func follow(_ membership: Membership) {
        hasChangedMembers = membership.index > .zero
        for link in memberLinks where membership[link.peer] == nil {
            listener.disconnect(link.peer, because: nil)
        }
        dialer.follow(membership)
    }

    /// Closes both connections of a peer that was readmitted with a new data directory.
    func disconnect(_ peer: NodeID) {
        let reason = "peer was readmitted with a new data directory"
        listener.disconnect(peer, because: reason)
        dialer.disconnect(peer, because: reason)
    }

    /// Closes the connections that reloaded TLS settings would refuse; they are dialled again.
    func applyTLSSettings() {
        let reason = "peer_tls has changed"
        dialer.closeLinksThatTLSRefuses(because: reason)
        listener.closeConnectionsThatTLSRefuses(because: reason)
    }

    func nextEvent() -> PeerEvent? {
        while true {
            if let event = dialer.nextEvent() { return event }
            guard let connection = listener.decoding, let input = listener.nextInput() else {
                return nil
            }
            switch input {
            case .message(let message, let peer):
                dialer.watchDelivery(message, from: peer)
                return .message(message, from: peer)
            case .hello(let hello):
                if let reason = mismatch(in: hello) {
                    listener.refuse(connection, reason, .other, isLogged: true)
                    continue
                }
                if hello.isProbe { return .probeReceived }
                listener.beginHandshake(hello, on: connection)
                return .handshake(hello.from, incarnation: hello.incarnation, hello.identity)
            }
        }
    }

    /// Carries out the node's reply to the last event.
    func perform(_ reply: PeerReply) {
        switch reply {
        case .greet(let peer, let identity): dialer.greet(peer, identity: identity)
        case .finishHandshake(let refusal, let identity):
            finishHandshake(refusal: refusal, identity: identity)
        case .answerProbe(let identity): answerProbe(identity: identity)
        }
    }

    /// Accepts the peer of the last `handshake` event, unless there is a refusal; `identity` is this node's.
    private func finishHandshake(refusal: IdentityRefusal?, identity: PeerIdentity?) {
        if let link = dialer.decoding { return dialer.finishHandshake(on: link, refusal) }
        guard let connection = listener.decoding else {
            fatalError("invariant broken: no handshake is in progress")
        }
        guard let peer = connection.hello?.from else { return }
        if let refusal { return listener.refuse(connection, of: peer, refusal) }
        listener.identify(connection, as: peer)
        dialer.peerConnected(peer)
        listener.welcome(connection, with: .welcome(incarnation: incarnation, identity: identity))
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
        guard dialer.link(to: hello.from) == nil, !hasChangedMembers,
            hello.identity?.membership == nil
        else { return nil }
        return
            "node \(hello.from.number) is not among this node's peers: give all the same list, or use verdict member add"
    }

    // MARK: Outbound

    func connectDueLinks() { dialer.connectDueLinks() }
    func redialSilentLinks(replyTimeout: UInt64) {
        dialer.redialSilentLinks(replyTimeout: replyTimeout)
    }
    func probe(_ peer: NodeID, at address: SocketAddress) { dialer.probe(peer, at: address) }
    func linkIsReady(_ event: Poller.Event) { dialer.linkIsReady(event) }
    func send(_ envelope: ReplicaOutput.Envelope) { dialer.send(envelope) }
    func flush() { dialer.flush() }

    func resolved(slot: Int, _ result: Result<[ResolvedAddress], SystemError>) {
        dialer.resolved(slot: slot, result)
    }

    // MARK: Inbound

    func accept() { listener.accept() }
    func readInbound(token: UInt64) { listener.read(token: token, link: dialer.link(to:)) }
    /// Returns false if connections can no longer be accepted.
    func tick() -> Bool { listener.tick() }

    private func answerProbe(identity: PeerIdentity?) {
        guard let connection = listener.decoding else { return }
        let welcome = HelloReply.welcome(incarnation: incarnation, identity: identity)
        listener.answerProbe(on: connection, with: welcome)
    }
}
