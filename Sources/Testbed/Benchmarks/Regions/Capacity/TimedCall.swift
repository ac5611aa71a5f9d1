import Harness
import Relays

/// One call of the capacity benchmark; its times are milliseconds on the harness's loop.
package final class TimedCall {
    /// The parts of a call, each of which has its own queue in the cluster.
    package enum Stage: String, CaseIterable {
        case opens, dials, callbacks, checks, webhooks
    }

    /// For the ring, and for the delivery.
    static let deadline = 3000

    let dueAt: Int
    let isChecked: Bool
    /// 0 if the open got no response.
    package var openStatus: Int?
    package var openedAt: Int?
    package var rings = 0
    package var rangAt: Int?
    package var entries = 0
    /// Of the latest entry, which is the deciding one.
    package var enteredAt: Int?
    /// When the caller was sent to the verified target.
    package var passedAt: Int?
    package var hasFailedCallback = false
    var hasHungUp = false
    /// The distinct states that its webhooks had.
    package var outcomes: [String] = []
    package var deliveredAt: Int?

    package init(dueAt: Int, isChecked: Bool) { (self.dueAt, self.isChecked) = (dueAt, isChecked) }

    var isOpened: Bool { openStatus == 201 }
    var isCompleted: Bool { isOpened && passedAt != nil && outcomes == ["verified"] }
    /// The cluster has no more work with it.
    var isOver: Bool {
        rings > 0
            ? hasHungUp && deliveredAt != nil : isOpened ? deliveredAt != nil : openStatus != nil
    }
    var ringTime: Int? { Self.span(dueAt, rangAt) }
    var deliveryTime: Int? { Self.span(enteredAt, deliveredAt) }

    /// How long a stage took, if the call got through it.
    func time(in stage: Stage) -> Int? {
        switch stage {
        case .opens: Self.span(dueAt, openedAt)
        case .dials: Self.span(openedAt, rangAt)
        case .callbacks: isChecked ? nil : Self.span(rangAt, passedAt)
        case .checks: isChecked ? Self.span(rangAt, passedAt) : nil
        case .webhooks: Self.span(passedAt, deliveredAt)
        }
    }

    /// The stage that failed it or made it late; `nil` if it was verified in time.
    var failedStage: Stage? {
        guard isOpened else { return openStatus == 429 ? .dials : .opens }
        guard let ringTime else { return .dials }
        if ringTime > Self.deadline {
            return 2 * (time(in: .opens) ?? 0) > ringTime ? .opens : .dials
        }
        guard !hasFailedCallback, entries > 0 else { return .callbacks }
        let decision: Stage = isChecked ? .checks : .callbacks
        guard passedAt != nil else { return decision }
        guard isCompleted, let deliveryTime else { return .webhooks }
        guard deliveryTime > Self.deadline else { return nil }
        return 2 * (time(in: .webhooks) ?? 0) > deliveryTime ? .webhooks : decision
    }

    /// What no overload excuses.
    package var fault: String? {
        if rings > 1 { return "rang \(rings) times" }
        guard let outcome = outcomes.first else { return nil }
        // An overloaded cluster may give up on a call, but the caller never enters a wrong code.
        let isRight =
            outcome == "verified" ? entries > 0 : passedAt == nil && outcome != "rejected"
        return isRight && outcomes.count == 1
            ? nil : "was wrongly delivered as \(outcomes.joined(separator: " and "))"
    }

    /// Zero if the later event overtook the earlier one on its way from another node.
    private static func span(_ start: Int?, _ end: Int?) -> Int? {
        guard let start, let end else { return nil }
        return max(0, end - start)
    }
}

extension PollLoop {
    var milliseconds: Int { Int(now / 1_000_000) }
}
