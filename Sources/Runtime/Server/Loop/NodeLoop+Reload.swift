import Configuration
import ConfigurationIO
import HTTP
import NodeCore
import Outbound
import Providers
import Reactor
import Replica
import Telemetry

/// Replaces flows, targets, carriers, checkers, webhooks, secrets and certificates while the node runs.
extension NodeLoop {
    private static let certificateFailure: StaticString =
        "certificates not reloaded; the old ones stay in use"

    /// Any reader may see it, so the details stay in the log.
    var refusedReload: String? {
        metrics.history.refusedReload ?? (tls.watch.hasFailed ? "\(Self.certificateFailure)" : nil)
    }

    /// `SIGHUP`: everything is replaced, or nothing.
    func reload() {
        let sender = ReloadChannel.toSender()
        var failure: StaticString =
            "the configuration file is invalid; the node goes on, but would not restart"
        do throws(ConfigurationError) {
            let newer = try NodeConfiguration.load(configuration.source)
            failure = "secrets not reloaded; the old ones stay in use"
            let loaded = try Secrets.load(newer.secretsFile)
            let fresh = try secrets.replaced(by: loaded, for: newer, running: configuration)
            failure = Self.certificateFailure
            // Last of the steps that can fail, because it takes effect at once.
            let kept = try reloadCertificates(for: newer)
            use(configuration.applying(newer), fresh)
            metrics.history.refusedReload = nil
            metrics.history.settingsAwaitingRestart = configuration.settingsNeedingRestart(
                in: newer
            )
            let warnings = warn(about: newer, kept: kept)
            sender?.report(succeeded: true, warnings.joined(separator: "\n"))
        } catch {
            log.error("node", failure, ["error": .text("\(error)"), "changed": .text("nothing")])
            metrics.history.refusedReload = "\(failure)"
            sender?.report(succeeded: false, "\(error)")
        }
    }

    /// Takes renewed certificates without a signal; the other files may be half edited, so they wait for one.
    func reloadChangedCertificates() {
        guard tls.watch.isDue(at: now) else { return }
        var errors: [ConfigurationError] = []
        do { try tls.outbound.load() } catch { errors.append(error) }
        do { use(try tls.read(tls.settings)) } catch { errors.append(error) }
        tls.watch.hasFailed = !errors.isEmpty
        for error in errors {
            log.error("node", Self.certificateFailure, ["error": .text("\(error)")])
        }
    }

    /// - Returns: the faults of files that do not refuse the reload, and whose old contents stay in use.
    private func reloadCertificates(for newer: NodeConfiguration) throws(ConfigurationError)
        -> [ConfigurationError.Finding]
    {
        let watch = FileWatch(configuration.pemFiles + newer.pemFiles)
        let hasNewEndpoints =
            newer.webhooks != configuration.webhooks || newer.checkers != configuration.checkers
            || newer.dialing?.carriers != configuration.dialing?.carriers
        let trust = try hasNewEndpoints ? OutboundTrust(newer, besides: tls.outbound) : nil
        var kept: [ConfigurationError.Finding] = []
        do throws(ConfigurationError) {
            let credentials = try tls.read(newer.tls)
            if let trust { tls.outbound.takeServices(from: trust) } else { try tls.outbound.load() }
            tls.watch = watch
            use(credentials)
        } catch {
            // A certificate that has expired in use must not delay revoking a token.
            guard newer.tls == tls.settings, tls.watch.isInUse else { throw error }
            if let trust { tls.outbound.takeServices(from: trust) }
            kept = error.findings
        }
        return kept
    }

    private func use(_ credentials: NodeTLS.Credentials) {
        let before = tls.settings
        tls.use(credentials)
        guard before != TLSSettings() || tls.settings != before else { return }
        peers.applyTLSSettings()
        log.info(
            "node",
            "certificates reloaded",
            ["peer_tls": .text(tls.settings.peer?.mode.rawValue ?? "off")]
        )
    }

    private func use(_ applied: NodeConfiguration, _ fresh: Secrets) {
        let budget = Headroom.connectionBudget(applied, log: log)
        http.maxConnections = budget.clients
        node.reload(applied, fresh, budget, &replica)
        metrics.outcomes.add(flows: applied.flows.map(\.name))
        log.info("node", "configuration reloaded", ["hash": .count(applied.sharedSettingsHash)])
        log.info("node", "secrets reloaded", ["held": .text("\(fresh)")])
    }

    /// Logs and returns what the operator still has to do.
    private func warn(about newer: NodeConfiguration, kept: [ConfigurationError.Finding])
        -> [String]
    {
        let warnings =
            newer.warnings(with: secrets) + tls.warnings
            + kept.map { "certificates not reloaded: \($0)" }
        for warning in warnings {
            log.warning("node", "check the configuration", ["finding": .text(warning)])
        }
        let names = metrics.history.settingsAwaitingRestart.joined(separator: ", ")
        guard !names.isEmpty else { return warnings }
        let message: StaticString =
            "the configuration has changed, but these settings need a restart"
        log.warning("node", message, ["settings": .text(names)])
        return warnings + ["\(message): \(names)"]
    }
}
