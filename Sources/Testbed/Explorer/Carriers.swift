internal import Providers
internal import Verification

/// Two carriers, and the leader's requests to them about the first attempt.
struct Carriers: Hashable {
    enum Response: String, Hashable, CaseIterable {
        case placed = "places the call"
        case declined = "declines"
        case blocked = "blocks the number"
        case broken = "answers 503 from now on"
        case timedOut = "places the call, but times out"
        case late = "places the call, and answers late"

        var rings: Bool { self == .placed || self == .timedOut || self == .late }
    }

    static let terms = DialTerms(
        ringSeconds: 30,
        callsPerNumber: .init(count: 100, seconds: 600),
        callsPerHour: 100,
        feedOrigin: 1
    )
    private static let names = ["first", "second"]

    /// The dial of each call so far.
    private(set) var dials: [UInt8] = []
    /// The call whose carrier has not answered yet.
    private(set) var lateCall: Int?
    /// At most one is, so that a call stays possible.
    private var broken: String?

    var possibleResponses: [Response] {
        Response.allCases.filter {
            (dials.count < 2 || !$0.rings) && ($0 != .late || lateCall == nil)
        }
    }

    /// The query of the URLs that a call's carrier was given.
    func query(of call: Int) -> String {
        guard dials.indices.contains(call) else { return "" }
        return "?verdict_dial=" + Scenario.keys.dialMark(dials[call], of: Scenario.ids[0])
    }

    /// - Returns: whether the request was granted.
    static func askForRing(_ node: inout Node) -> Bool {
        let again = DialCommand.Action.again(key: "\(node.log.count)", flow: "first", terms)
        if case .dialled = commit(again, &node) { return true }
        return false
    }

    /// Sends the pending dial, if it has no claim yet.
    ///
    /// - Returns: the call that now rings.
    mutating func send(_ wanted: Response, _ node: inout Node) -> Int? {
        guard let pending = node.machine.pendingDial(of: Scenario.ids[0]),
            pending.dial.claim == nil,
            case let route = pending.route(among: Self.names, name: \.self),
            let carrier = route.first
        else { return nil }
        let dial = pending.dial.number
        Self.commit(.claim(dial: dial, carrier: carrier), &node)
        guard node.machine.pendingDial(of: pending.attempt) != nil else { return nil }
        let (response, call) = (carrier == broken ? .broken : wanted, dials.count)
        if response == .broken { broken = carrier }
        if response.rings { dials.append(dial) }
        switch response {
        case .placed: Self.finish(dial, .placed(call: Scenario.name(ofCall: call)), &node)
        case .declined: Self.finish(dial, .refused(triesNext: route.count > 1), &node)
        case .blocked: Self.finish(dial, .refused(triesNext: false), &node)
        case .broken, .timedOut: Self.finish(dial, .unknown, &node)
        case .late: lateCall = call
        }
        return response.rings ? call : nil
    }

    mutating func answerLate(_ node: inout Node) {
        guard let call = lateCall.take() else { return }
        Self.finish(dials[call], .placed(call: Scenario.name(ofCall: call)), &node)
    }

    /// Whether a dial after a call's own is pending or has a known call, so that the call may be turned away.
    func isSuperseded(_ call: Int, _ node: borrowing Node) -> Bool {
        node.dials.contains {
            $0.number > dials[call] && ($0.status == .pending || $0.status == .placed)
        }
    }

    private static func finish(_ dial: UInt8, _ result: DialResult, _ node: inout Node) {
        let claim = node.dials.first { $0.number == dial }?.claim?.request
        commit(.finish(dial: dial, claim: claim, result, detail: ""), &node)
    }

    @discardableResult
    private static func commit(_ action: DialCommand.Action, _ node: inout Node) -> Applied {
        node.commit(.dial(DialCommand(action, of: Scenario.ids[0], origin: node.origin())))
    }
}
