import Verification

/// Attempts of the newest level, named by number, whose flows are named like their kinds.
extension Script {
    static let fraud = [UInt8](repeating: 0xF0, count: 32)

    /// With two items in a page of either stream.
    static func newest(_ change: (inout VerificationLimits) -> Void = { _ in }) -> Script {
        var limits = VerificationLimits()
        limits.feedPage = 2
        change(&limits)
        var script = Script(limits: limits)
        for kind in [FlowKind.code, .confirm, .speak, .approve] {
            script.apply(.defineFlow(flow(kind)))
        }
        return script
    }

    static func flow(_ kind: FlowKind) -> FlowDefinition {
        var flow = flow("\(kind)", kind)
        flow.digest = FlowDigest(bytes: Array(repeating: kind.rawValue, count: 32))
        flow.call = CallSettings(level: .newest) {
            Speech($0 == .first ? "Pay {amount}?" : "\($0)")
        }
        flow.call?.hangsUpOnMachine = true
        flow.call?.offersFraudKey = kind == .speak
        return flow
    }

    @discardableResult
    mutating func open(
        _ kind: FlowKind,
        _ number: Int = 1,
        change: (inout OpenAttempt) -> Void = { _ in }
    ) -> Applied {
        let flow = Script.flow(kind)
        var open = opening(Script.id(number), flow: flow, subject: "ann", maxTries: 9)
        (open.level, open.proofKey, open.origin.client) = (.newest, "key", "backend")
        open.codeShape = DigitsShape(rawValue: kind == .approve ? 1 : 6)
        if flow.fraudKey != nil { open.fraudKey = Script.fraud }
        change(&open)
        return apply(.open(open))
    }

    /// A platform's request: a call's first one, or with digits an entry at a step of its own.
    mutating func request(_ digits: [UInt8]? = nil, _ call: String = "CA1", to number: Int = 1)
        -> Callback
    {
        var request = callback(
            digits == nil ? .answered : .digits,
            attempt: Script.id(number),
            call: call,
            sequence: digits == nil ? nil : index,
            digits: digits
        )
        request.key = CallbackKey(
            provider: "plivo",
            call: call,
            event: request.event,
            sequence: request.sequence
        )
        (request.provider, request.level) = ("plivo", .newest)
        return request
    }

    @discardableResult
    mutating func call(_ call: String = "CA1", to number: Int = 1) -> Answer? {
        send(request(nil, call, to: number))?.answer
    }

    @discardableResult
    mutating func key(_ digits: [UInt8], _ call: String = "CA1", to number: Int = 1) -> Answer? {
        send(request(digits, call, to: number))?.answer
    }

    /// Digits through the JSON API, without a call.
    @discardableResult
    mutating func type(_ digits: [UInt8], to number: Int = 1, key: String? = nil) -> Decision? {
        let key = key ?? "web-\(index)"
        return send(
            callback(.digits, key: key, attempt: Script.id(number), call: nil, digits: digits)
        )
    }

    func items(_ stream: FeedStream) -> [FeedItem] {
        (0...machine.feed(stream).fullPages).flatMap {
            machine.feedItems(page: $0, in: 0..<UInt64.max, of: stream)
        }
    }

    var alerts: [String] {
        items(.alerts).map { "\($0.sequence) \($0.alert?.name ?? "-") \($0.attempt)" }
    }
}
