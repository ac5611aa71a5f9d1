import API
import Configuration
import ConfigurationIO
import HTTP
import NodeCore
import Outbound
import Providers
import Reactor
import Replica
import Telemetry

extension NodeConfiguration {
    /// Every file that a reload reads, apart from the system's CA bundle.
    var reloadedFiles: [String] { [source, secretsFile] + pemFiles }
}

/// Replaces flows, targets, carriers, checkers, webhooks, secrets and certificates while the node runs.
extension NodeLoop {
    static let certificateFailure: StaticString =
        "certificates not reloaded; the old ones stay in use"

    /// The end of a `SIGHUP`: everything is replaced, or nothing.
    func finishReload() {
        guard let result = reloadReader.takeResult() else { return }
        do {
            let warnings = try use(result.get())
            reloadReader.finish(succeeded: true, warnings.joined(separator: "\n"))
        } catch {
            log.error(
                "node",
                error.message,
                ["error": .text(error.detail), "changed": .text("nothing")]
            )
            history.refusedReload = "\(error.message)"
            reloadReader.finish(succeeded: false, error.detail)
        }
    }

    /// - Returns: the warnings.
    private func use(_ files: ReloadedFiles) throws(ReloadedFiles.Failure) -> [String] {
        let newer = files.configuration
        // Last of the steps that can fail, because it takes effect at once.
        let hadTLS = tls.settings != TLSSettings()
        do { try tls.reload(newer) } catch {
            throw ReloadedFiles.Failure(message: Self.certificateFailure, detail: "\(error)")
        }
        if hadTLS || tls.settings != TLSSettings() { useOwnCertificates() }
        use(configuration.applying(newer), files.secrets)
        history.refusedReload = nil
        history.settingsAwaitingRestart = configuration.settingsNeedingRestart(in: newer)
        var warnings = warn(about: files)
        // Kubernetes delivers a changed Secret late, so a reload can come before its files.
        if history.loadedFiles?.isUnchanged == true {
            warnings.append("the node's files have not changed since it last loaded them")
        }
        history.loadedFiles = files.watch
        return warnings
    }

    /// Takes renewed certificates without a signal; the other files may be half edited, so they wait for one.
    func reloadChangedCertificates() {
        var hasOwnRenewal = false
        for use in tls.renew(at: now) {
            if let error = use.failure {
                log.error("node", Self.certificateFailure, ["error": .text("\(error)")])
            } else if case .service(let service) = use.source {
                log.info("node", "certificates reloaded", ["service": .text(service.setting)])
            } else {
                hasOwnRenewal = true
            }
        }
        if hasOwnRenewal { useOwnCertificates() }
    }

    private func useOwnCertificates() {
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
    }

    /// Logs and returns what the operator still has to do.
    private func warn(about files: ReloadedFiles) -> [String] {
        var warnings = files.warnings + tls.warnings
        let refused = files.configuration.flowsWithoutRoom(in: replica.machine)
        if let first = refused.first {
            let others = refused.count > 1 ? " and \(refused.count - 1) more" : ""
            warnings.append(
                "the log has no room for all new flow definitions, so opens can get 507 in the flow \(first)\(others); go back to the settings that they had"
            )
        }
        for warning in warnings {
            log.warning("node", "check the configuration", ["finding": .text(warning)])
        }
        let names = history.settingsAwaitingRestart.joined(separator: ", ")
        guard !names.isEmpty else { return warnings }
        let message: StaticString =
            "the configuration has changed, but these settings need a restart"
        log.warning("node", message, ["settings": .text(names)])
        return warnings + ["\(message): \(names)"]
    }
}
