/// What the log knows of digits that a checker judges; it never has them, nor their digest.
package enum DigitsEntry: UInt8, Hashable, Sendable, CaseIterable {
    case agentKey = 1
    /// Too short, too long, or with `*`.
    case incomplete = 2
    /// Reserves a try, unless the entry is being checked already.
    case complete = 3
    /// Reserves another request about the entry, since the first has had no result.
    case completeAgain = 4
    /// These three are the results of a check.
    case right = 5
    case wrong = 6
    case failed = 7
    /// This and the next need level 4.
    case fraudKey = 8
    /// A failed check whose digits the checker has certainly not seen.
    case notSent = 9

    var asksForCheck: Bool { self == .complete || self == .completeAgain }
    var isVerdict: Bool { self == .right || self == .wrong }
}

/// What a node needs, besides the digits, to send the request that the log has reserved for it.
package struct CheckPermit: Hashable, Sendable {
    package let checker: String
    package let flow: String
    package let subject: String

    package init(checker: String, flow: String, subject: String) {
        (self.checker, self.flow, self.subject) = (checker, flow, subject)
    }
}

extension FlowDefinition {
    /// The name of the service that judges the digits; `nil` if Verdict does.
    package var checker: String? { call.flatMap { $0.checker.isEmpty ? nil : $0.checker } }

    /// `nil` unless entries have a variable length.
    package var minDigits: UInt8? { call.flatMap { $0.minDigits == 0 ? nil : $0.minDigits } }

    /// Classifies keys without their final `#`; an agent key that could be a whole PIN is a guess.
    package func entry(of keys: [UInt8]) -> DigitsEntry {
        if let shape = DigitsShape(of: keys), !shape.hasSymbols,
            shape.length >= minDigits ?? digits, shape.length <= digits
        {
            return .complete
        }
        if fraudKey?.utf8.elementsEqual(keys) == true || repeatsFraudKey(keys, code: nil) {
            return .fraudKey
        }
        return agentKey?.utf8.elementsEqual(keys) == true ? .agentKey : .incomplete
    }
}

extension Callback {
    /// Puts `entry` in the place of everything that was derived from the digits.
    package mutating func redact(as entry: DigitsEntry) {
        (self.entry, digits, shape, draw, repeatsFraudKey) = (entry, nil, nil, DrawMatch(), false)
        if entry != .fraudKey { terminator = .given }
        // A platform's digits that name no step have their digest in the key.
        if isFromPlatform, sequence == nil, let call {
            key = CallbackKey(provider: provider, call: call, event: event, sequence: nil)
        }
    }
}
