import HTTP
import Providers

extension Secrets {
    /// The secrets that replace these in a node whose removed checkers still serve.
    package func replaced(
        by loaded: Secrets,
        for newer: NodeConfiguration,
        running: NodeConfiguration
    )
        throws(ConfigurationError) -> Secrets
    {
        var fresh = loaded
        _ = try fresh.matched(with: newer)
        guard fresh.digestKey.bytes == digestKey.bytes else {
            let problem =
                "digest_key differs, so no open attempt's code would match; restore the old key"
            throw ConfigurationError([.init(file: newer.secretsFile, problem: problem)])
        }
        for old in running.checkers(missingFrom: newer) {
            fresh.checkers[old.name] = checkers[old.name]
        }
        return try fresh.matched(with: running.applying(newer))
    }
}
