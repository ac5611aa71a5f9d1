import Configuration
internal import ConfigurationIO
internal import TLS

/// Keeps each file of authorities parsed while it is unchanged, because parsing a whole bundle stalls the loop.
final class AuthorityCache {
    struct Authorities {
        let store: TrustStore
        /// The one that is valid longest; `nil` for the system's, which are not the operator's to renew.
        let longestLived: Certificate?
        /// The parts of the file that have no effect.
        let skipped: [ConfigurationError.Finding]
    }

    /// By path; `nil` stands for the system's authorities.
    private var entries: [String?: (watch: FileWatch, authorities: Authorities)] = [:]

    func authorities(at path: String?) throws(ConfigurationError) -> Authorities {
        if let entry = entries[path], entry.watch.isUnchanged { return entry.authorities }
        let watch = FileWatch(path.map { [$0] } ?? TrustStore.systemPaths)
        var skipped: [ConfigurationError.Finding] = []
        var certificates: [Certificate]?
        if let path { certificates = try PEMFiles.certificates(path, skipped: &skipped) }
        let store = try PEMFiles.blaming(path ?? "the system's CA bundle") { () throws(TLSError) in
            try TrustStore(certificates)
        }
        let authorities = Authorities(
            store: store,
            longestLived: certificates?.max { $0.validUntil < $1.validUntil },
            skipped: skipped
        )
        entries[path] = (watch, authorities)
        return authorities
    }

    func keep(only paths: [String?]) { entries = entries.filter { paths.contains($0.key) } }
}
