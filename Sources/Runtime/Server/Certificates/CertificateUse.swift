import Configuration
internal import ConfigurationIO
internal import Raft
internal import TLS

/// One use of certificates: the HTTPS listener, the peers, or a service.
///
/// It loads by itself and keeps its last working files, so a fault of its files stops no other use.
struct CertificateUse {
    /// A node that no longer leads would not notice that a service has changed its CA.
    private static let serviceAnchorSeconds = 3600

    private(set) var source: CertificateSource
    private(set) var loaded: LoadedCertificates
    /// Why the files on the disk are not the ones in use.
    private(set) var failure: ConfigurationError?
    private var watch: FileWatch
    /// The authority that has verified the service for the last request.
    private var serviceAnchor: (certificate: Certificate, time: Int)?
    /// The same for each other node.
    private var peerAnchors: [NodeID: Certificate] = [:]

    init(_ source: CertificateSource, _ cache: AuthorityCache) throws(ConfigurationError) {
        self.source = source
        watch = FileWatch(source.files)
        loaded = try CertificateLoader.load(source, cache)
    }

    /// This use after a reload; unchanged files are not read, so a certificate that has expired in use refuses nothing.
    func reloaded(from source: CertificateSource, _ cache: AuthorityCache)
        throws(ConfigurationError) -> CertificateUse
    {
        if source == self.source, failure == nil, watch.isUnchanged,
            try !hasNewSystemAuthorities(cache)
        {
            return self
        }
        var newer = self
        newer.source = source
        newer.watch = FileWatch(source.files)
        newer.take(try CertificateLoader.load(source, cache))
        // The old files belong to the old settings, so the new ones must not be applied with them.
        if source != self.source, let failure = newer.failure { throw failure }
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

    mutating func noteRequest(_ session: TLSSession) {
        serviceAnchor = session.verifiedChain.last.map { ($0, CertificateTerm.now) }
    }

    mutating func noteHandshake(_ session: TLSSession, with node: NodeID) {
        peerAnchors[node] = session.verifiedChain.last
    }

    /// A file may hold expired authorities that nobody uses, so only those that verify somebody count.
    var terms: [CertificateTerm] {
        guard let authorities = loaded.authorities else { return loaded.terms }
        switch source {
        case .listener: return loaded.terms
        case .peers(let peer, _):
            let used = (loaded.anchors + peerAnchors.values).flatMap(authorities.chain(from:))
            return loaded.terms + used.map { CertificateTerm($0, in: peer.authority, use: "ca") }
        case .service(let service):
            guard let file = service.authority, let used = serviceAuthority(in: authorities) else {
                return loaded.terms
            }
            return loaded.terms + [CertificateTerm(used, in: file, use: "\(service.setting).ca")]
        }
    }

    /// Without a recent request, only the end of the last authority is sure to matter.
    private func serviceAuthority(in authorities: Authorities) -> Certificate? {
        guard let serviceAnchor,
            CertificateTerm.now - serviceAnchor.time < Self.serviceAnchorSeconds,
            let used = authorities.chain(from: serviceAnchor.certificate).first
        else { return authorities.longestLived() }
        return used
    }

    private mutating func take(_ fresh: LoadedCertificates) {
        // A client certificate with wrong dates must not displace one that works.
        failure = fresh.dateError.flatMap { loaded.isValidNow ? $0 : nil }
        if failure == nil { loaded = fresh }
    }

    private func hasNewSystemAuthorities(_ cache: AuthorityCache) throws(ConfigurationError) -> Bool
    {
        guard case .service(let service) = source, service.authority == nil else { return false }
        return try cache.authorities(at: nil).store !== loaded.authorities?.store
    }
}
