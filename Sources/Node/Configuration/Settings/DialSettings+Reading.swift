import HTTP
import Providers
import Verification

extension DialSettings {
    private static let maxCarriers = 16

    init(reading fields: FieldReader) {
        self.init()
        allowedPrefixes = fields.prefixes("allowed_prefixes", isRequired: true)
        if fields.count(of: "allowed_prefixes") == 0 {
            fields.report("allowed_prefixes", "must name a prefix, or no number could be called")
        }
        blockedPrefixes = fields.prefixes("blocked_prefixes")
        extensionPrefixes = fields.prefixes("extension_prefixes")
        maxCalls = fields.optionalObject("max_calls").map(FlowLimits.Window.init) ?? maxCalls
        maxCallsPerHour = UInt32(
            fields.integer("max_calls_per_hour", 1...10_000_000, default: Int(maxCallsPerHour))
        )
        ringSeconds = UInt8(fields.integer("ring_seconds", 5...120, default: Int(ringSeconds)))
        let longest = Int(DialQueue.maxWaitSeconds)
        maxWaitSeconds = UInt8(fields.integer("max_wait_seconds", 5...longest, default: longest))
        var names: Set<String> = []
        carriers = fields.list("carriers", isRequired: true).compactMap { item in
            let entry = FieldReader(fields.document, item.node, at: item.path)
            let name = entry.string("name") {
                nameProblem($0)
                    ?? (names.insert($0).inserted ? nil : "must differ between carriers")
            }
            return CarrierSettings(name, reading: entry)
        }
        if let count = fields.count(of: "carriers"), !(1...Self.maxCarriers).contains(count) {
            fields.report("carriers", "must be a list of 1…\(Self.maxCarriers), has \(count)")
        }
        fields.close()
    }

    /// For the fingerprint; `api` and `ca` are left out, since each node may use a vendor's nearest site.
    var canonical: [String] {
        let waitLimit =
            maxWaitSeconds == DialQueue.maxWaitSeconds ? [] : ["max_wait \(maxWaitSeconds)"]
        return [
            "\(Set(allowedPrefixes).sorted())", "\(Set(blockedPrefixes).sorted())",
            "\(maxCalls.count) \(maxCalls.seconds) \(maxCallsPerHour) \(ringSeconds)",
        ]
            + (extensionPrefixes.isEmpty ? [] : ["extensions \(Set(extensionPrefixes).sorted())"])
            + waitLimit
            + carriers.flatMap { carrier -> [String] in
                let (options, speech) = (carrier.options, carrier.options.speech)
                return [
                    carrier.name, carrier.provider, options.from,
                    "\(Set(carrier.prefixes).sorted())", "\(carrier.callsPerSecond)",
                    options.application, speech.vendor, speech.language, speech.voice,
                ] + (options.endpoint.isEmpty ? [] : [options.endpoint])
            }
    }
}
