import Digest
import HTTP
import Providers
import Reactor
import Verification

extension NodeLoop {
    /// Gives each flow its digest, by which the log names its definition.
    static func prepare(_ settings: [FlowSettings]) -> [String: ConfiguredFlow] {
        var flows: [String: ConfiguredFlow] = [:]
        for flow in settings {
            flows[flow.name] = ConfiguredFlow(
                definition: flow.definition.withDigest,
                targets: flow.targets,
                hasProof: flow.hasProof
            )
        }
        return flows
    }

    static func makeBodyReader(
        _ configuration: NodeConfiguration,
        _ flows: [String: ConfiguredFlow],
        _ secrets: Secrets
    ) -> BodyReader {
        let key = HMACKey(algorithm: .sha256, key: secrets.digestKey.bytes)
        let allowed = configuration.allowedTargets
        return BodyReader(
            flow: { flows[$0 ?? FlowSettings.unnamed] },
            allowsTarget: { allowed.refusal(of: $0) == nil },
            digest: { digest($1, of: $0, key) }
        )
    }

    /// What stands for digits everywhere but where they arrive: the attempt is in it, so that equal
    /// digits of two attempts look different.
    static func digest(_ digits: [UInt8], of attempt: AttemptID, _ key: HMACKey) -> [UInt8] {
        var text = Array(attempt.text.utf8)
        text.append(0)
        text.append(contentsOf: digits)
        return key.authenticate(text)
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
