internal import Raft
internal import Reactor

/// The addresses of one host, with at most one lookup at a time.
///
/// The last good addresses serve until better ones are known.
struct HostAddresses {
    private static let refreshAfter = Duration.seconds(30)
    private static let minLookupInterval = Duration.seconds(1)
    /// An answer serves beyond its refresh, so that a busy client never waits for DNS.
    static let lifetime = Duration.seconds(55)
    /// How long requests wait for a lookup before they use an older answer; the name may have moved meanwhile.
    private static let maxWait = Duration.milliseconds(250)

    private let host: HostPort
    private let lookUp: OutboundClient.LookUp
    /// In the order to try them.
    private(set) var addresses: [ResolvedAddress] = []
    private var refreshAt = Instant(nanoseconds: 0)
    private var validUntil = Instant(nanoseconds: 0)
    /// The start of the newest lookup; `nil` for a numeric host.
    private var lookedUpAt: Instant?
    private var isResolving = false

    init(_ host: HostPort, lookUp: @escaping OutboundClient.LookUp) {
        self.host = host
        self.lookUp = lookUp
        if let numeric = ResolvedAddress.numeric(host) {
            addresses = [numeric]
            (refreshAt, validUntil) = (.distantFuture, .distantFuture)
        }
    }

    /// Starts a lookup if one is due.
    ///
    /// - Returns: until when a request should wait for `resolved`; `nil` if it should use `addresses` now.
    mutating func refresh(at now: Instant) throws(SystemError) -> Instant? {
        if refreshAt <= now || addresses.isEmpty, !isResolving {
            try lookUp(host)
            isResolving = true
            lookedUpAt = now
            refreshAt = now.advanced(by: Self.minLookupInterval)
        }
        guard !addresses.isEmpty else { return .distantFuture }
        guard isResolving, validUntil <= now, let end = lookedUpAt?.advanced(by: Self.maxWait)
        else { return nil }
        return now < end ? end : nil
    }

    /// The name may have moved.
    mutating func connectionFailed(at now: Instant) {
        guard let lookedUpAt else { return }
        refreshAt = lookedUpAt.advanced(by: Self.minLookupInterval)
        // The next request tries again, and reports the error.
        _ = try? refresh(at: now)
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
