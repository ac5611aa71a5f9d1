import Providers
package import Verification

/// How Verdict places calls: the section `dialing`.
package struct DialSettings: Hashable, Sendable {
    package var allowedPrefixes: [String] = []
    package var blockedPrefixes: [String] = []
    /// The numbers that may have an extension.
    package var extensionPrefixes: [String] = []
    package var maxCalls = FlowLimits.Window(count: 5, seconds: 600)
    package var maxCallsPerHour: UInt32 = 1000
    package var ringSeconds: UInt8 = 30
    /// In order of preference.
    package var carriers: [CarrierSettings] = []

    package init() {}

    package func allows(_ number: String) -> Bool {
        allowedPrefixes.cover(number) && !blockedPrefixes.block(number)
    }

    package func allowsExtension(at number: String) -> Bool { extensionPrefixes.cover(number) }

    package func terms(feedOrigin: UInt64) -> DialTerms {
        DialTerms(
            ringSeconds: ringSeconds,
            callsPerNumber: maxCalls,
            callsPerHour: maxCallsPerHour,
            feedOrigin: feedOrigin
        )
    }
}
