internal import Verification

/// An honest person who pauses after some key until the gather's timeout, so that it gets only part of the entry.
struct HesitantPerson {
    private enum Circumstance: CaseIterable {
        case none, silentPlatform, callEnds, attemptEnds, noMajority
    }

    /// The gather's, without digits.
    let request: PlatformRequest
    let attempt: Int
    let scenario: Scenario
    let log: Node.Log

    /// - Returns: the rules that were broken.
    func play(_ entry: String) -> [Rule] {
        // The last key is what an early start leaves.
        let parts = (1..<entry.count).map(entry.prefix) + [entry.suffix(1)]
        let isHarmed =
            entry.count > 1
            && parts.contains { part in
                Circumstance.allCases.contains { harms(String(part), $0) }
            }
        return isHarmed ? [.pauseReportsFraud] : []
    }

    private func harms(_ keys: String, _ circumstance: Circumstance) -> Bool {
        var node = Node(scenario, replaying: log)
        var request = request
        request.form += [["Digits", keys], ["FinishedOnKey", ""]]
        switch circumstance {
        case .none: break
        case .silentPlatform: request.hidesTerminator = true
        case .callEnds: _ = node.serve(.status("completed", request.call, of: attempt, query: ""))
        case .attemptEnds: node.pass(seconds: Scenario.expirySeconds)
        case .noMajority: node.commit(.callback(node.hold(request).1))
        }
        _ = node.serve(request)
        return [.fraud, .agentKey].contains(node.timeline(attempt).last?.check)
    }
}
