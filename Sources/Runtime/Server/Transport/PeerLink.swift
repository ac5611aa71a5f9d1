import Raft
import Reactor
import Replica

/// The connection from this node to a peer; the peer's messages come over a connection of its own.
final class PeerLink {
    enum State {
        /// Not connected; the next try is due then.
        case down(until: Instant)
        /// Its host's name is being looked up.
        case resolving(since: Instant)
        case connecting(since: Instant)
        /// The peer has to answer our hello.
        case greeting(since: Instant)
        case up
    }

    let peer: NodeID
    /// The one in use first; after a failure the other one is tried.
    var candidates: [HostPort]
    /// It only asks who listens at the address.
    let isProbe: Bool
    let slot: Int
    var generation: UInt64 = 0
    var stream: ByteStream?
    var addresses = PeerAddresses()
    /// When the peer last sent bytes while this link was up.
    var heardAt: Instant?
    var delivery = DeliveryWatch(upSince: Instant(nanoseconds: 0))
    var state = State.down(until: Instant(nanoseconds: 0))
    var decoder = FrameDecoder()
    /// Grows with each failed try.
    var backoff = PeerLink.firstBackoff
    /// The last failure that was logged, so that each is logged once.
    var loggedFailure: String?
    /// Set while the last try to connect has failed in TLS.
    var tlsFailure: String?
    var bytesSent: UInt64 = 0
    /// Over all connections that the peer has made.
    var bytesReceived: UInt64 = 0

    static let firstBackoff = Duration.milliseconds(20)
    /// A peer has this long to accept a connection and to answer a hello.
    static let greetingTimeout = Duration.seconds(3)
    /// After this long without an answer from DNS, the last working address is tried.
    static let lookupTimeout = Duration.seconds(1)
    /// A running peer pings at least four times in this time.
    static let silenceTimeout = Duration.seconds(2)
    /// Bytes that may wait for a peer; what is sent beyond is dropped, and Raft sends it again.
    static let maxQueuedBytes = 64 * 1024 * 1024

    init(peer: NodeID, candidates: [HostPort], slot: Int, isProbe: Bool = false) {
        self.peer = peer
        self.candidates = candidates
        self.slot = slot
        self.isProbe = isProbe
    }

    var address: HostPort { candidates[0] }
    var isUp: Bool { if case .up = state { true } else { false } }

    /// When something has to be done about this link if nothing happens before.
    var deadline: Instant {
        switch state {
        case .down(let until): until
        case .connecting(let since), .greeting(let since):
            since.advanced(by: PeerLink.greetingTimeout)
        case .resolving(let since) where addresses.hasFallback:
            since.advanced(by: PeerLink.lookupTimeout)
        case .resolving, .up: .distantFuture
        }
    }
}

/// A connection that a peer, or somebody else, made to this node's peer port.
final class InboundPeer {
    let stream: ByteStream
    let slot: Int
    let generation: UInt64
    let since: Instant
    /// Its hello, whether or not that was accepted.
    var hello: Hello?
    /// Set once its hello is accepted.
    var peer: NodeID?
    var decoder = FrameDecoder()
    /// Whether its first byte has come, which tells TLS from plaintext.
    var hasBegun = false

    init(_ stream: ByteStream, slot: Int, generation: UInt64, at now: Instant) {
        self.stream = stream
        self.slot = slot
        self.generation = generation
        self.since = now
    }
}
