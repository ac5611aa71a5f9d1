import Configuration
internal import ConfigurationIO
internal import Raft
internal import TLS

/// One use of certificates: the HTTPS listener, the peers, or a service.
///
/// It loads by itself and keeps its last working files, so a fault of its files stops no other use.
struct CertificateUse {
    let source: CertificateSource
    private(set) var loaded: LoadedCertificates
    /// Why the files on the disk are not the ones in use.
    private(set) var failure: ConfigurationError?
    private var watch: FileWatch
    /// The authority that has verified the service in its last handshake with these files.
    private var anchor: CertificateTerm?

    init(_ source: CertificateSource, _ cache: AuthorityCache) throws(ConfigurationError) {
        self.source = source
        watch = FileWatch(source.files)
        loaded = try CertificateLoader.load(source, cache)
    }

    /// This use after a reload; unchanged files are not read, so a certificate that has expired in use refuses nothing.
    func reloaded(_ cache: AuthorityCache) throws(ConfigurationError) -> CertificateUse {
        if failure == nil, watch.isUnchanged, try !hasNewSystemAuthorities(cache) { return self }
        var newer = self
        newer.watch = FileWatch(source.files)
        newer.take(try CertificateLoader.load(source, cache))
        return newer
    }

    /// Takes renewed files without a signal.
    ///
    /// - Returns: whether it has read them; `failure` then tells the result.
    mutating func renewIfDue(_ cache: AuthorityCache, at now: Instant) -> Bool {
        guard watch.isDue(at: now, hasFailed: failure != nil) else { return false }
        do { take(try CertificateLoader.load(source, cache)) } catch { failure = error }
        return true
    }

    /// A bundle may hold expired authorities that nobody uses, so only the one that verifies the service counts.
    mutating func noteHandshake(_ session: TLSSession) {
        guard case .service(let service) = source, let file = service.authority else { return }
        anchor = session.verifiedChain.last.map { Self.term(of: $0, in: file, service) }
    }

    var terms: [CertificateTerm] {
        guard case .service(let service) = source, let file = service.authority else {
            return loaded.terms
        }
        // Before a handshake, only the end of the last authority is sure to matter.
        let last = loaded.authorities?.longestLived.map { Self.term(of: $0, in: file, service) }
        return loaded.terms + [anchor ?? last].compactMap(\.self)
    }

    private static func term(of authority: Certificate, in file: String, _ service: ServiceTLS)
        -> CertificateTerm
    {
        CertificateTerm(authority, in: file, use: "\(service.setting).ca")
    }

    private mutating func take(_ fresh: LoadedCertificates) {
        // A client certificate with wrong dates must not displace one that works.
        failure = fresh.dateError.flatMap { loaded.isValidNow ? $0 : nil }
        guard failure == nil else { return }
        if fresh.authorities?.store !== loaded.authorities?.store { anchor = nil }
        loaded = fresh
    }

    /// Only a reload looks at them, since a system's update would otherwise stall every node at once.
    private func hasNewSystemAuthorities(_ cache: AuthorityCache) throws(ConfigurationError) -> Bool
    {
        guard case .service(let service) = source, service.authority == nil else { return false }
        return try cache.authorities(at: nil).store !== loaded.authorities?.store
    }
}
