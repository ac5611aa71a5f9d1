/// An attempt that was opened with `dial`, as its client and its calls saw it.
package struct DialledAttempt: Sendable {
    package let name: String
    /// The idempotency keys of the requests that asked for a call, unless every copy was refused or not sent.
    ///
    /// The open has the empty key.
    package var asked: Set<String> = []
    /// The number that a response gave to each further call, by its idempotency key.
    package var dialNumbers: [String: Int] = [:]
    /// One of its calls was sent to the target of `verified`.
    package var isVerified = false

    package init(name: String) { self.name = name }

    /// Requests for further calls that may have led to a dial whose number the client never learned.
    var lostResponses: Int { asked.count { !$0.isEmpty && dialNumbers[$0] == nil } }
}

/// A request for a call that has reached a carrier.
package struct CarrierRequest: Sendable {
    /// What the carrier did with it.
    package enum Handling: Sendable {
        case placed, refused
        /// The node got no usable response in time.
        case unknown(rang: Bool)
    }

    package let attempt: String
    /// The number in the URL's `verdict_dial`.
    package let dial: Int
    package let handling: Handling

    package init(attempt: String, dial: Int, _ handling: Handling) {
        (self.attempt, self.dial, self.handling) = (attempt, dial, handling)
    }

    package var rang: Bool {
        switch handling {
        case .placed: true
        case .refused: false
        case .unknown(let rang): rang
        }
    }

    var isUnknown: Bool { if case .unknown = handling { true } else { false } }
    var isRefused: Bool { !rang && !isUnknown }
    var summary: String { "dial \(dial) of \(attempt)" }
}

/// The calls that clients asked for during a run, and the requests that the carriers got.
package struct DialHistory: Sendable {
    package var attempts: [DialledAttempt] = []
    /// In the order of arrival.
    package var requests: [CarrierRequest] = []
    /// Responses that a client must never get, and requests that a carrier cannot read.
    package var problems: [String] = []

    package init() {}

    /// A line for the report.
    package var summary: String {
        let asked = attempts.reduce(0) { $0 + $1.asked.count }
        let again = attempts.count { $0.asked.count > 1 }
        return """
            \(asked) calls were asked for, \(requests.count(where: \.rang)) rung, \
            \(requests.count(where: \.isRefused)) refused and \
            \(requests.count(where: \.isUnknown)) unknown; of \(attempts.count) dialled attempts, \
            \(attempts.count(where: \.isVerified)) were verified and \(again) asked for another call
            """
    }
}
