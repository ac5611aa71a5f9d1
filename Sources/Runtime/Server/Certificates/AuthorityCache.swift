import Configuration
internal import ConfigurationIO
internal import TLS

/// The parsed content of one file of CAs, or the system's.
struct Authorities {
    let store: TrustStore
    /// Empty for the system's, which are not the operator's to renew.
    var certificates: [Certificate] = []
    /// The parts of the file that have no effect.
    var skipped: [ConfigurationError.Finding] = []

    /// Those on which a verification that ended at `anchor` depends: its newest renewal, and that one's issuers.
    ///
    /// Verdict needs no issuer of an anchor, but balancers that are given the same file do.
    func chain(from anchor: Certificate) -> [Certificate] {
        var chain: [Certificate] = []
        var next = longestLived { $0.isSameAuthority(as: anchor) }
        while let last = next {
            chain.append(last)
            next = longestLived { issuer in
                last.isIssued(by: issuer) && !chain.contains { $0.isSameAuthority(as: issuer) }
            }
        }
        return chain
    }

    func longestLived(where isMeant: (Certificate) -> Bool = { _ in true }) -> Certificate? {
        certificates.filter(isMeant).max { $0.validUntil < $1.validUntil }
    }
}

/// Parses each content of a file of CAs once, because parsing a whole bundle stalls the loop.
final class AuthorityCache {
    private var files: [String: (watch: FileWatch, bytes: [UInt8], authorities: Authorities)] = [:]
    private var system: (watch: FileWatch, authorities: Authorities)?

    /// `nil` stands for the system's authorities, which only `rereadSystem()` changes.
    func authorities(at path: String?) throws(ConfigurationError) -> Authorities {
        guard let path else {
            guard let system else { return try readSystem() }
            return system.authorities
        }
        if let entry = files[path], entry.watch.isUnchanged { return entry.authorities }
        let watch = FileWatch([path])
        let file = try ConfigurationFile(reading: path)
        let known = files.values.first { $0.bytes == file.bytes }?.authorities
        var authorities = if let known { known } else { try parse(file) }
        authorities.skipped = PEMFiles.skippedParts(of: file)
        files[path] = (watch, file.bytes, authorities)
        return authorities
    }

    /// Only a reload does this, since a system's update would otherwise stall every node at once.
    func rereadSystem() throws(ConfigurationError) {
        if system?.watch.isUnchanged == false { _ = try readSystem() }
    }

    /// Set if the system's bundle on the disk is not the one in use.
    private(set) var systemWarning: String?

    func keep(only paths: [String?]) { files = files.filter { paths.contains($0.key) } }

    private func parse(_ file: ConfigurationFile) throws(ConfigurationError) -> Authorities {
        let certificates = try PEMFiles.certificates(in: file)
        let store = try PEMFiles.blaming(file.path) { () throws(TLSError) in
            try TrustStore(certificates)
        }
        return Authorities(store: store, certificates: certificates)
    }

    private func readSystem() throws(ConfigurationError) -> Authorities {
        let paths = TrustStore.systemPaths
        let watch = FileWatch(paths)
        let store = try PEMFiles.blaming(paths[0]) { () throws(TLSError) in try TrustStore(nil) }
        var authorities = Authorities(store: store)
        systemWarning = nil
        if store.isEmpty, let former = system?.authorities.store, !former.isEmpty {
            authorities = Authorities(store: former)
            systemWarning = "\(paths[0]): cannot be read, so its former CAs stay in use"
        }
        system = (watch, authorities)
        return authorities
    }
}
