import CallPlayback
import Client
import Configuration
import Verification

/// The numbers at which the trial phone acts by itself.
enum TestNumber: String {
    case passes = "+15005550200"
    case busy = "+15005550201"
    case noAnswer = "+15005550202"
    case voicemail = "+15005550203"
    case hangsUp = "+15005550204"
    case wrongDigits = "+15005550205"
    case reportsFraud = "+15005550206"
}

/// Whoever answers at a test number, in any kind of flow.
final class TestCaller: Caller {
    private let number: TestNumber
    private let call: PlacedCall
    private let flow: FlowDefinition
    private let backend: CallBackend
    private var entries = 0
    private(set) var hasHungUp = false

    init(_ number: TestNumber, on call: PlacedCall, in flow: FlowDefinition, backend: CallBackend) {
        (self.number, self.call, self.flow, self.backend) = (number, call, flow, backend)
    }

    var isMachine: Bool { number == .voicemail }

    func answer(_ gather: CallDocument.Gather) throws(CommandFailure) -> CallerAction {
        entries += 1
        switch number {
        case .busy, .noAnswer, .hangsUp: return .hangUp
        case .voicemail: return .press("")
        case .reportsFraud: return .press(try fraudKey())
        case .passes, .wrongDigits: return try enter(isRight: number == .passes, gather)
        }
    }

    /// The call waits for another channel, as in a `confirm` flow.
    func wait() throws(CommandFailure) {
        switch number {
        case .passes: try report("verified")
        // In other flows the digits decide; such a call only waits for its transfer to an agent.
        case .wrongDigits: if flow.kind == .confirm { try report("rejected") }
        case .reportsFraud: _ = try fraudKey()
        default: hasHungUp = true
        }
    }

    private func enter(isRight: Bool, _ gather: CallDocument.Gather) throws(CommandFailure)
        -> CallerAction
    {
        switch flow.kind {
        case .approve:
            let right = gather.drawnDigits ?? flow.call?.approveKey ?? "1"
            return .press(isRight ? right : misspelled(right))
        case .speak:
            guard entries > 1, let code = gather.spelledNumbers.max(by: { $0.count < $1.count })
            else {
                return .press(gather.drawnDigits ?? "1")
            }
            let event = [
                "event": "digits", "digits": isRight ? code : misspelled(code), "channel": "web",
            ]
            try backend.report(
                "typed a code",
                event,
                to: call.attempt,
                key: "\(call.id)-\(entries)"
            )
            return .press("1")
        case .code where !isRight, .confirm where !isRight:
            // No test is likely to use this as its code.
            return .press(String(String(repeating: "73058162", count: 4).prefix(gather.maxDigits)))
        case .code, .confirm:
            // Only the backend or the person knows the code.
            try report("verified")
            return .press("")
        }
    }

    private func misspelled(_ digits: String) -> String {
        let taken = [String(digits.suffix(1)), flow.fraudKey, flow.agentKey]
        return digits.dropLast() + (["2", "3", "4", "5"].first { !taken.contains($0) } ?? "")
    }

    private func fraudKey() throws(CommandFailure) -> String {
        guard let key = flow.fraudKey else {
            throw CommandFailure(.no, "the flow \(flow.name) has no fraud key")
        }
        return key
    }

    private func report(_ outcome: String) throws(CommandFailure) {
        let event = ["event": "outcome", "outcome": outcome, "call": call.id, "channel": "test"]
        try backend.report(outcome, event, to: call.attempt, key: call.id)
    }
}
