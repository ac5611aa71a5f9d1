internal import Verification

/// Checks the seventh promise: has the right secret, follows the prompts, and asks for another call if need be.
///
/// From here on the checker and one carrier work, but no call's end is reported.
struct HonestPerson {
    private static let maxRings = 2
    /// How long the person keeps asking for a ring, and the backend may wait for a hopeless attempt.
    private static let patienceSeconds: UInt32 = 120

    private let attempt: Int
    private let scenario: Scenario
    private let calls: [Call]
    private var carriers: Carriers
    private var broken: [Rule] = []
    private var obstacle = Rule.stranded

    init(_ attempt: Int, _ scenario: Scenario, _ calls: [Call], _ carriers: Carriers) {
        (self.attempt, self.scenario, self.calls, self.carriers) = (
            attempt, scenario, calls, carriers
        )
    }

    private var id: AttemptID { Scenario.ids[attempt] }

    /// The calls that the person may be on; `nil` stands for none.
    var startingPoints: [Int?] {
        let live = calls.indices.filter {
            calls[$0].attempt == attempt && (calls[$0].isOnTheLine || calls[$0].isRinging)
                && calls[$0].held?.key ?? .right == .right
        }
        return live.isEmpty ? [nil] : live
    }

    /// - Returns: the rules that were broken.
    consuming func play(from call: Int?, _ node: inout Node) -> [Rule] {
        guard isOpen(node), !node.isLocked else { return [] }
        if let call {
            let held = calls[call].awaited.map { Page(node.hold($0).response) }
            follow(held ?? calls[call].page, on: call, &node)
        }
        if scenario.isDialled {
            ringAgain(&node)
        } else if isOpen(node) {
            let named = scenario.needsPrompt ? scenario.namedCall(of: attempt) : nil
            // No other call is entitled, and only the platform can say that this one is over.
            if let named, calls[named].attempt != nil,
                call != named
                    || node.timeline(attempt).contains(where: { $0.answeredBy == .machine })
            {
                return broken
            }
            follow(nil, on: named ?? calls.count, &node)
        }
        return broken + verdict(&node)
    }

    private func isOpen(_ node: borrowing Node) -> Bool { node.machine.state(of: id) == .open }

    private mutating func ringAgain(_ node: inout Node) {
        carriers.answerLate(&node)
        var (rings, waited) = (0, UInt32(0))
        while isOpen(node), waited < Self.patienceSeconds {
            if let call = carriers.send(.placed, &node) {
                obstacle = .stranded
                return follow(nil, on: call, &node)
            }
            guard rings < Self.maxRings else { return }
            if Carriers.askForRing(&node) {
                (rings, obstacle) = (rings + 1, .sameBrokenCarrier)
            } else {
                node.pass(seconds: 10)
                (waited, obstacle) = (waited + 10, .ringRefused)
            }
        }
    }

    /// Plays a call to its end, from a document or from its first request.
    private mutating func follow(_ start: Page?, on call: Int, _ node: inout Node) {
        var page = start ?? send(call, carriers.query(of: call), &node)
        for _ in 0..<World.maxRequests where isOpen(node) {
            if page.says(.code) { return node.report(page.spokenDigits, for: attempt) }
            if scenario.kind == .confirm, page.next != nil { return node.report(nil, for: attempt) }
            if page.says(.unchecked) { node.pass(seconds: Scenario.checkSeconds) }
            if let gather = page.gather {
                let digits = page.spokenDigits ?? scenario.digits(.right, of: attempt)
                page = send(call, gather, digits: digits, &node)
                if page.says(.retry) {
                    let isBack = node.timeline(attempt).contains(where: \.isTransferred)
                    broken.append(isBack ? .returnRefused : .rightEntryRefused)
                }
            } else if let next = page.next {
                page = send(call, next, &node)
            } else {
                return
            }
        }
    }

    private func send(_ call: Int, _ query: String, digits: String? = nil, _ node: inout Node)
        -> Page
    {
        let request = PlatformRequest.voice(call, of: attempt, query: query, digits: digits)
        guard let served = node.serve(request) ?? node.serve(request, result: .right) else {
            fatalError("invariant broken: a check's result has no response")
        }
        return Page(served.response)
    }

    /// Only a used-up limit excuses a failure, and then the backend must learn of it soon.
    private func verdict(_ node: inout Node) -> [Rule] {
        guard node.machine.state(of: id) != .verified else { return [] }
        // The promise ends with a lock, of which a refused ring tells the backend.
        guard !node.isLocked else { return [] }
        let lines = node.timeline(attempt)
        if lines.count(where: { $0.check == .wrongDraw }) >= scenario.maxTries {
            // Whoever has heard the code can still type it.
            let hasWay = lines.contains { $0.check == .keyPress || $0.isTransferred }
            return isOpen(node) && !hasWay ? [.backendWaits] : []
        }
        let isNearLock =
            node.log.count(where: { $0.command.asksForCheck }) >= 4 * Scenario.maxFailures - 2
        let isExcused =
            isNearLock || lines.count { $0.check == .unchecked } > 3
            || lines.count { $0.what == .check } >= scenario.maxTries + 3
        guard isExcused else { return [obstacle] }
        node.pass(seconds: Self.patienceSeconds)
        return isOpen(node) && !lines.contains(where: \.isTransferred) ? [.backendWaits] : []
    }
}

extension Command {
    fileprivate var asksForCheck: Bool {
        if case .callback(let callback) = self { callback.entry == .complete } else { false }
    }
}
