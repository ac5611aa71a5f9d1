import Digest
import Providers

/// Finds carriers that are valid, but would never place a call.
enum CarrierWarnings {
    static func of(_ configuration: NodeConfiguration, _ secrets: Secrets) -> [String] {
        guard let dialing = configuration.dialing else { return [] }
        var warnings: [String] = []
        for (place, carrier) in dialing.carriers.enumerated() {
            // Where two prefixes overlap, the longer one is under both.
            let overlaps = (carrier.prefixes + dialing.allowedPrefixes).contains {
                dialing.allows($0) && carrier.serves($0)
            }
            if !carrier.prefixes.isEmpty, !overlaps {
                warnings.append(
                    "\(configuration.source): dialing.carriers[\(place)].prefixes: match no allowed number, "
                        + "so the carrier \(carrier.name) is never used"
                )
            }
            if carrier.provider == TwilioProvider.name,
                let account = secrets.carrierEntries[carrier.name]?.credentials.account,
                !account.hasPrefix("AC") || Hex.decode(String(account.dropFirst(2)))?.count != 16
            {
                warnings.append(
                    "\(configuration.secretsFile): carriers.\(carrier.name).account: is not an Account SID, "
                        + "which is AC and 32 hex digits, so Twilio will refuse every call"
                )
            }
        }
        return warnings
    }
}
