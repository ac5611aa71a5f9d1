package import Providers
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
    package var maxWaitSeconds = DialQueue.maxWaitSeconds
    /// In order of preference.
    package var carriers: [CarrierSettings] = []

    package init() {}

    package func allows(_ number: String) -> Bool {
        allowedPrefixes.cover(number) && !blockedPrefixes.block(number)
    }

    package func allowsExtension(at number: String) -> Bool { extensionPrefixes.cover(number) }

    /// `carrier` is the first one that serves the number.
    package func terms(feedOrigin: UInt64, carrier: CarrierSettings? = nil) -> DialTerms {
        var terms = DialTerms(
            ringSeconds: ringSeconds,
            callsPerNumber: maxCalls,
            callsPerHour: maxCallsPerHour,
            feedOrigin: feedOrigin
        )
        terms.queue = carrier.map {
            .init(
                carrier: $0.name,
                callsPerSecond: UInt16($0.callsPerSecond),
                maxWaitSeconds: maxWaitSeconds
            )
        }
        return terms
    }
}

extension DialSettings {
    /// The part of a callee that these settings do not allow.
    package enum Refusal {
        case number, `extension`, carrier
    }

    /// Why this node refuses to call somebody, if it does.
    package func refusal(of callee: Callee) -> Refusal? {
        guard allows(callee.number) else { return .number }
        guard callee.extension == nil || allowsExtension(at: callee.number) else {
            return .extension
        }
        guard callee.carrier == nil || carriers.contains(where: { $0.serves(callee) }) else {
            return .carrier
        }
        return nil
    }
}
