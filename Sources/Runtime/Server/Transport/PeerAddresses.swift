import Reactor

/// The addresses to dial for a peer's host name, with a fallback for DNS outages.
struct PeerAddresses {
    /// The next one comes last.
    private var untried: [ResolvedAddress] = []
    /// The name's last answer.
    private(set) var resolved: [ResolvedAddress] = []
    private var isSourceDue = false
    private(set) var hasDialledSource = false
    private var dialled: ResolvedAddress?
    private var lastWorking: ResolvedAddress?
    /// A lookup can outlast the connection attempt that began it.
    private(set) var isLookingUp = false
    private(set) var isFallingBack = false

    var isExhausted: Bool { untried.isEmpty }
    var hasFallback: Bool { lastWorking != nil }

    /// Returns `nil` if the name must be looked up first.
    ///
    /// After each lookup's addresses comes the `source` of the peer's own connection: DNS may not know yet that it has moved.
    mutating func next(for host: HostPort, source: String?) -> ResolvedAddress? {
        dialled = ResolvedAddress.numeric(host) ?? untried.popLast()
        hasDialledSource = false
        if dialled == nil, isSourceDue, let source,
            let address = ResolvedAddress.numeric(HostPort(host: source, port: host.port)),
            !resolved.contains(address)
        {
            isSourceDue = false
            hasDialledSource = true
            dialled = address
        }
        return dialled
    }

    mutating func lookupBegan() {
        isLookingUp = true
        isSourceDue = true
    }

    /// A late answer still serves the next attempt, since the peer may have moved.
    mutating func lookupEnded(with addresses: [ResolvedAddress]?) {
        isLookingUp = false
        resolved = addresses ?? []
        if let addresses { untried = addresses.reversed() }
    }

    /// Makes the last working address the next one; the handshake still checks who listens there.
    mutating func fallBack() {
        untried = lastWorking.map { [$0] } ?? []
        isFallingBack = true
    }

    mutating func handshakeSucceeded() {
        lastWorking = dialled
        isSourceDue = false
        isFallingBack = false
    }
}
