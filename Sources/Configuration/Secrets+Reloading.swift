import HTTP
import Providers

extension Secrets {
    /// Reads the secrets that replace these in a node that still runs with an older configuration.
    package func reloaded(for newer: NodeConfiguration, running: NodeConfiguration)
        throws(ConfigurationError) -> Secrets
    {
        var fresh = try Secrets.load(newer.secretsFile)
        _ = try fresh.matched(with: newer)
        guard fresh.digestKey.bytes == digestKey.bytes else {
            let problem =
                "digest_key differs, so no open attempt's code would match; restore the old key"
            throw ConfigurationError([.init(file: newer.secretsFile, problem: problem)])
        }
        // A removed webhook runs until the restart.
        for name in running.webhooks.map(\.name) where fresh.webhooks[name] == nil {
            fresh.webhooks[name] = webhooks[name]
        }
        return try fresh.matched(with: running)
    }
}
