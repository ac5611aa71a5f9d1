/// A node's own reasons not to lead.
///
/// They weigh in this order: stopping, carriers, receivers, the setting. Of each kind of service, having none is
/// worst, then reaching none, then each one that is unreachable. Merely having more is no reason to lead.
package struct LeaderPreference: Hashable, Sendable {
    /// A node's carriers, its webhook receivers or its checkers.
    package struct Services: Hashable, Sendable {
        private static let most = 127

        package let reached: Int
        let configured: Int

        package init(reached: Int, of configured: Int) {
            self.configured = min(configured, Self.most)
            self.reached = min(reached, self.configured)
        }

        /// Reads the low 14 bits.
        init(packed: UInt32) {
            self.init(reached: Int(packed) >> 7 & Self.most, of: Int(packed) & Self.most)
        }

        var packed: UInt32 { UInt32(reached << 7 | configured) }
        package var unreachable: Int { configured - reached }
        var areAllLost: Bool { reached == 0 && configured > 0 }
        var rank: Int { reached > 0 ? unreachable : Self.most + (configured > 0 ? 0 : 1) }
    }

    package var isStopping = false
    package var carriers = Services(reached: 0, of: 0)
    package var receivers = Services(reached: 0, of: 0)
    /// `placement.lead: false`.
    package var isOptedOut = false

    package init() {}

    /// The lesser leads better.
    var rank: Int { (isStopping ? 1 << 24 : 0) | servicesRank | (isOptedOut ? 1 : 0) }
    private var servicesRank: Int { carriers.rank << 16 | receivers.rank << 8 }

    /// Each reason by its name in the API.
    package var reasons: [(name: String, applies: Bool)] {
        [
            ("stopping", isStopping), ("carrier_unreachable", carriers.unreachable > 0),
            ("receiver_unreachable", receivers.unreachable > 0), ("configured", isOptedOut),
        ]
    }
}

/// The wire format: three flags, then four counts of seven bits.
extension LeaderPreference {
    var packed: UInt32 {
        // A report cannot carry zero, so the first flag is always set.
        let flags: UInt32 = 4 | (isStopping ? 2 : 0) | (isOptedOut ? 1 : 0)
        return flags << 28 | carriers.packed << 14 | receivers.packed
    }

    init(packed: UInt32) {
        isStopping = packed >> 28 & 2 != 0
        isOptedOut = packed >> 28 & 1 != 0
        carriers = Services(packed: packed >> 14)
        receivers = Services(packed: packed)
    }
}
