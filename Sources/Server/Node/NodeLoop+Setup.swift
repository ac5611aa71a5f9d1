import Configuration
import HTTP
import Providers
import Reactor
import Verification

extension NodeLoop {
    /// Gives each flow its digest, by which the log names its definition.
    static func prepare(_ settings: [FlowSettings]) -> [String: ConfiguredFlow] {
        var flows: [String: ConfiguredFlow] = [:]
        for flow in settings {
            flows[flow.name] = ConfiguredFlow(flow)
        }
        return flows
    }

    static func makeBodyReader(
        _ configuration: NodeConfiguration,
        _ flows: [String: ConfiguredFlow],
        _ secrets: Secrets
    ) -> BodyReader {
        let allowed = configuration.allowedTargets
        let flows = flows.merging(prepare([CarrierTestFlow.settings])) { own, _ in own }
        return BodyReader(
            flow: { flows[$0 ?? FlowSettings.unnamed] },
            allowsTarget: { allowed.refusal(of: $0) == nil },
            keys: AttemptKeys(secrets.digestKey)
        )
    }

    func takeSignals() {
        while let signal = signals.next() {
            switch signal {
            case SignalSource.hangUp: reload()
            default: beginStopping(signal)
            }
        }
    }
}
