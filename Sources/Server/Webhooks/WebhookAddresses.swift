internal import Raft
internal import Reactor

/// The addresses of one endpoint's host, with at most one resolver thread at a time.
struct WebhookAddresses {
    typealias Answer = Result<[ResolvedAddress], SystemError>

    private static let lifetime = Duration.seconds(30)

    private let host: HostPort
    private let post: @Sendable (Answer) -> Void
    private var addresses: [ResolvedAddress] = []
    private var validUntil = Instant(nanoseconds: 0)
    private var isResolving = false

    /// `post` is called on the resolver's thread, and must lead to `resolved`.
    init(_ origin: WebOrigin, post: @escaping @Sendable (Answer) -> Void) {
        host = HostPort(host: origin.host, port: origin.port ?? (origin.isSecure ? 443 : 80))
        self.post = post
        if let numeric = ResolvedAddress.numeric(host) {
            addresses = [numeric]
            validUntil = .distantFuture
        }
    }

    /// The addresses in the order to try them; nil until `resolved` is called.
    mutating func current(at now: Instant) throws(SystemError) -> [ResolvedAddress]? {
        if now < validUntil { return addresses }
        if !isResolving {
            try Resolver.lookUp(host, completion: post)
            isResolving = true
        }
        return nil
    }

    mutating func resolved(_ answer: Answer, at now: Instant) {
        isResolving = false
        guard case .success(let fresh) = answer else { return }
        let preferred = addresses.first
        addresses = fresh
        validUntil = now.advanced(by: Self.lifetime)
        if let preferred { prefer(preferred) }
    }

    /// Puts an address that works first, so that a dead one does not delay every connection.
    mutating func prefer(_ address: ResolvedAddress) {
        guard let place = addresses.firstIndex(of: address) else { return }
        addresses.swapAt(0, place)
    }
}
