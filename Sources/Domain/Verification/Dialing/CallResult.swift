/// How far a call has come; the most telling of its reports counts, whatever their order.
package enum CallResult: Comparable, Sendable {
    case unknown
    /// Before any ring; Plivo cancels the calls of an account without credit.
    case cancelled
    /// It rings, or rang out. A failure may still be reported: Vonage ends every call like this as well.
    case unanswered
    case failed
    /// It has also reported that it was `unanswered`.
    case failedAfterRing
    /// Also declined by the person.
    case busy
    case answered

    init(of call: String?, in callbacks: [CallbackRecord]) {
        let reports = callbacks.filter {
            $0.call == call && $0.event.isOfCall && $0.disposition != .mismatched
        }.map { Self($0.event, $0.status(among: callbacks)) }
        self = reports.max() ?? .unknown
        if self == .failed, reports.contains(.unanswered) { self = .failedAfterRing }
    }

    private init(_ event: EventKind, _ status: EndStatus?) {
        self =
            switch (event, status) {
            case (.initiated, _), (.ended, nil): .unknown
            case (.ended, .canceled): .cancelled
            case (.ringing, _), (.ended, .noAnswer): .unanswered
            case (.ended, .failed): .failed
            case (.ended, .busy): .busy
            default: .answered
            }
    }

    var isFailure: Bool { [.cancelled, .failed, .failedAfterRing].contains(self) }
}

extension CallbackRecord {
    /// Never `declined`: only a phone that rang can decline, and the ring may be reported later.
    func status(among callbacks: [CallbackRecord]) -> EndStatus? {
        guard status == .declined else { return status }
        return callbacks.contains { $0.call == call && $0.event == .ringing } ? .busy : .failed
    }
}
