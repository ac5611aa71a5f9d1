package enum EventKind: UInt8, Hashable, Sendable, CaseIterable {
    case initiated = 1
    case ringing = 2
    case answered = 3
    case digits = 4
    /// A read: it is answered from state and never written to the log.
    case poll = 5
    case ended = 6
    case outcome = 7
    case cancel = 8
    /// The call is to go to an agent, such as after three silences; needs level 3.
    case agent = 9

    package var name: String {
        switch self {
        case .initiated: "initiated"
        case .ringing: "ringing"
        case .answered: "answered"
        case .digits: "digits"
        case .poll: "poll"
        case .ended: "ended"
        case .outcome: "outcome"
        case .cancel: "cancel"
        case .agent: "agent"
        }
    }
    package init?(name: String) {
        guard let kind = EventKind.allCases.first(where: { $0.name == name }) else { return nil }
        self = kind
    }
}

/// How a call ended.
package enum EndStatus: UInt8, Hashable, Sendable, CaseIterable {
    case completed = 1
    case busy = 2
    case noAnswer = 3
    case failed = 4
    case canceled = 5
    /// From level 7 on; it is shown as `busy` if the call has rung, and else as `failed`.
    case declined = 6

    /// Those that the API names.
    package static let allCases: [EndStatus] = [.completed, .busy, .noAnswer, .failed, .canceled]

    package var name: String {
        switch self {
        case .completed: "completed"
        case .busy: "busy"
        case .noAnswer: "no_answer"
        case .failed, .declined: "failed"
        case .canceled: "canceled"
        }
    }
    package init?(name: String) {
        guard let status = EndStatus.allCases.first(where: { $0.name == name }) else {
            return nil
        }
        self = status
    }
}

/// An outcome that a trusted channel claims.
package enum ClaimedOutcome: UInt8, Hashable, Sendable, CaseIterable {
    case verified = 1
    case rejected = 2

    package var state: AttemptState { self == .verified ? .verified : .rejected }
    package var name: String { state.name }
}
