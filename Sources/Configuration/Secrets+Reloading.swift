import HTTP
import Providers

extension Secrets {
    /// The secrets that replace these in a node that still runs with its older webhooks.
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
        // A removed or moved webhook runs until the restart, and its old address must not get the new one's credentials.
        for old in running.webhooks
        where !newer.webhooks.contains(where: {
            ($0.name, $0.origin, $0.target) == (old.name, old.origin, old.target)
        }) {
            fresh.webhooks[old.name] = webhooks[old.name]
        }
        for old in running.checkers(missingFrom: newer) {
            fresh.checkers[old.name] = checkers[old.name]
        }
        return try fresh.matched(with: running.applying(newer))
    }
}
