internal import Raft
internal import Reactor

/// The addresses of one host, with at most one lookup at a time.
struct HostAddresses {
    private static let refreshAfter = Duration.seconds(30)
    /// An answer serves beyond its refresh, so that a busy client never waits for DNS.
    static let lifetime = Duration.seconds(55)

    private let host: HostPort
    private let lookUp: OutboundClient.LookUp
    private var addresses: [ResolvedAddress] = []
    private var refreshAt = Instant(nanoseconds: 0)
    private var validUntil = Instant(nanoseconds: 0)
    private var isResolving = false

    init(_ host: HostPort, lookUp: @escaping OutboundClient.LookUp) {
        self.host = host
        self.lookUp = lookUp
        if let numeric = ResolvedAddress.numeric(host) {
            addresses = [numeric]
            (refreshAt, validUntil) = (.distantFuture, .distantFuture)
        }
    }

    /// The addresses in the order to try them; nil until `resolved` is called.
    mutating func current(at now: Instant) throws(SystemError) -> [ResolvedAddress]? {
        if refreshAt <= now, !isResolving {
            try lookUp(host)
            isResolving = true
        }
        return now < validUntil ? addresses : nil
    }

    mutating func resolved(_ answer: OutboundClient.Addresses, at now: Instant) {
        isResolving = false
        guard case .success(let fresh) = answer else { return }
        // The order says which addresses have failed, so it is kept.
        addresses = addresses.filter(fresh.contains) + fresh.filter { !addresses.contains($0) }
        refreshAt = now.advanced(by: Self.refreshAfter)
        validUntil = now.advanced(by: Self.lifetime)
    }

    /// Puts an address that has failed last.
    mutating func demote(_ address: ResolvedAddress) {
        guard let place = addresses.firstIndex(of: address) else { return }
        addresses.append(addresses.remove(at: place))
    }
}
