import Providers
import Replica

/// `SIGHUP`: the secrets and the certificates are each replaced whole or not at all.
extension NodeLoop {
    func reload() {
        let newer = rereadConfiguration()
        var settings = tls.settings
        if let newer {
            settings.peer = newer.tls.peer
            if newer.scheme == configuration.scheme { settings.http = newer.tls.http }
        }
        let results = [
            newer != nil, reloadCertificates(settings), reloadWebhookTrust(), reloadSecrets(),
        ]
        metrics.history.lastReloadSucceeded = !results.contains(false)
        for warning in (newer ?? configuration).warnings(with: secrets) + tls.warnings {
            log.warning("node", "check the configuration", ["finding": .text(warning)])
        }
    }

    private func rereadConfiguration() -> NodeConfiguration? {
        do throws(ConfigurationError) {
            let newer = try NodeConfiguration.load(configuration.source)
            let names = configuration.settingsNeedingRestart(in: newer)
            if !names.isEmpty {
                log.warning(
                    "node",
                    "the configuration has changed, but these settings need a restart",
                    ["settings": .text(names.joined(separator: ", "))]
                )
            }
            return newer
        } catch {
            log.error(
                "node",
                "the configuration file is invalid; the node goes on, but would not restart",
                ["error": .text("\(error)")]
            )
            return nil
        }
    }

    private func reloadCertificates(_ settings: TLSSettings) -> Bool {
        guard settings != TLSSettings() || tls.settings != settings else { return true }
        do throws(ConfigurationError) {
            try tls.load(settings)
            peers.applyTLSSettings()
            log.info(
                "node",
                "certificates reloaded",
                ["peer_tls": .text(settings.peer?.mode.rawValue ?? "off")]
            )
            return true
        } catch {
            log.error(
                "node",
                "certificates not reloaded; the old ones stay in use",
                ["error": .text("\(error)")]
            )
            return false
        }
    }

    private func reloadWebhookTrust() -> Bool {
        do throws(ConfigurationError) {
            try tls.webhooks.load()
            return true
        } catch {
            log.error(
                "webhook",
                "ca files not reloaded; the old ones stay in use",
                ["error": .text("\(error)")]
            )
            return false
        }
    }

    private func reloadSecrets() -> Bool {
        do throws(ConfigurationError) {
            let fresh = try Secrets.load(for: configuration)
            guard fresh.digestKey.bytes == secrets.digestKey.bytes else {
                log.error(
                    "node",
                    "secrets not reloaded: digest_key differs, so no open attempt's code would match; restore the old key"
                )
                return false
            }
            secrets = fresh
            authorizer = Authorizer(fresh)
            signer = ProofSigner(issuer: configuration.cluster, seeds: fresh.signingKeys)
            replica.useEvidenceKeys(fresh.evidence.keys(for: configuration))
            log.info("node", "secrets reloaded", ["held": .text("\(fresh)")])
            return true
        } catch {
            log.error(
                "node",
                "secrets not reloaded; the old ones stay in use",
                ["error": .text("\(error)")]
            )
            return false
        }
    }
}
