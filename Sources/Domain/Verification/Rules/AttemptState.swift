/// Where an attempt stands: open, or in its one terminal state.
public enum AttemptState: UInt8, Hashable, Sendable, CaseIterable {
    case open = 0
    case verified = 1
    /// Wrong code too often, or refused.
    case rejected = 2
    /// The caller hung up.
    case abandoned = 3
    /// Busy, no answer, failed.
    case unreachable = 4
    case expired = 5
    case cancelled = 6

    @inlinable package var isTerminal: Bool { self != .open }
    /// The name used in bodies.
    package var name: String {
        switch self {
        case .open: "open"
        case .verified: "verified"
        case .rejected: "rejected"
        case .abandoned: "abandoned"
        case .unreachable: "unreachable"
        case .expired: "expired"
        case .cancelled: "cancelled"
        }
    }
    package init?(name: String) {
        guard let state = AttemptState.allCases.first(where: { $0.name == name }) else {
            return nil
        }
        self = state
    }
}
