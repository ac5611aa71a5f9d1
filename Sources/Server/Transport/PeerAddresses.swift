import Reactor

/// The addresses to dial for a peer's host name, with a fallback for DNS outages.
struct PeerAddresses {
    /// The next one comes last.
    private var untried: [ResolvedAddress] = []
    private var dialled: ResolvedAddress?
    private var lastWorking: ResolvedAddress?
    /// A lookup can outlast the connection attempt that began it.
    private(set) var isLookingUp = false
    private(set) var isFallingBack = false

    var isExhausted: Bool { untried.isEmpty }
    var hasFallback: Bool { lastWorking != nil }

    /// Returns `nil` if the name must be looked up first.
    mutating func next(for host: HostPort) -> ResolvedAddress? {
        dialled = ResolvedAddress.numeric(host) ?? untried.popLast()
        return dialled
    }

    mutating func lookupBegan() { isLookingUp = true }

    /// A late answer still serves the next attempt, since the peer may have moved.
    mutating func lookupEnded(with addresses: [ResolvedAddress]?) {
        isLookingUp = false
        if let addresses { untried = addresses.reversed() }
    }

    /// Makes the last working address the next one; the handshake still checks who listens there.
    mutating func fallBack() {
        untried = lastWorking.map { [$0] } ?? []
        isFallingBack = true
    }

    mutating func handshakeSucceeded() {
        lastWorking = dialled
        isFallingBack = false
    }
}
