package import Providers
package import Verification

/// How Verdict places calls: the section `dialing`.
package struct DialSettings: Hashable, Sendable {
    package var allowedPrefixes: [String] = []
    package var blockedPrefixes: [String] = []
    package var maxCalls = FlowLimits.Window(count: 5, seconds: 600)
    package var maxCallsPerHour: UInt32 = 1000
    package var ringSeconds: UInt8 = 30
    /// In order of preference.
    package var carriers: [CarrierSettings] = []

    package init() {}

    package func allows(_ number: String) -> Bool {
        allowedPrefixes.contains(where: number.hasPrefix)
            && !blockedPrefixes.contains(where: number.hasPrefix)
    }

    package func terms(feedOrigin: UInt64) -> DialTerms {
        DialTerms(
            ringSeconds: ringSeconds,
            callsPerNumber: maxCalls,
            callsPerHour: maxCallsPerHour,
            feedOrigin: feedOrigin
        )
    }
}

/// One account at a platform, through which calls are placed.
package struct CarrierSettings: Hashable, Sendable {
    package var name: String
    package var provider: String
    package var options: CarrierOptions
    /// Empty if it serves every allowed number.
    package var prefixes: [String] = []
    package var callsPerSecond = 1
    /// The origin of its API.
    package var origin: WebOrigin
    /// The file of the authorities for an `https` origin; `nil` for the system's.
    package var authority: String?

    package var from: String { options.from }

    package func serves(_ number: String) -> Bool {
        prefixes.isEmpty || prefixes.contains(where: number.hasPrefix)
    }
}
