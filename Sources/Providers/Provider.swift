package import HTTP
package import Verification

/// A voice platform: authenticates its callbacks, says what they mean, words the answers.
///
/// An enum and not a protocol: the set is closed, and a `switch` costs no existential.
package enum Provider: Sendable {
    case twilio(TwilioProvider)

    /// The name in URLs, callback keys and metrics.
    package var name: String {
        switch self {
        case .twilio: TwilioProvider.name
        }
    }

    /// How long a callback may be kept waiting, in all: below the platform's own read time-out by as much as
    /// its request and our answer may be under way.
    package var maxHold: Duration {
        switch self {
        // 15 s for the whole exchange (docs/providers.md).
        case .twilio: .seconds(10)
        }
    }

    /// What acknowledges a callback that needs no next step, whatever becomes of it; nil for one that does.
    package func acknowledgement(of callback: NormalizedCallback) -> Response? {
        switch self {
        case .twilio:
            callback.wantsDocument ? nil : TwilioAnswer.acknowledgement(at: callback.level)
        }
    }

    /// The platform's way of saying "hold on and ask again", for a callback whose next step is not decided
    /// in time.
    ///
    /// Asked again it is the same callback: the same key, the same meaning.
    ///
    /// - Parameters:
    ///   - received: the request.
    ///   - callback: the same, with its digits' digest and its time of receipt.
    ///   - flow: the attempt's, or the default flow if this node does not know the attempt.
    ///   - destination: the node that the call asks next; `nil` for this one.
    /// - Returns: nil where the platform has no such words, or wants no document.
    package func hold(
        _ received: NormalizedCallback,
        as callback: Callback,
        flow: FlowDefinition,
        movingTo destination: PublicOrigin? = nil
    ) -> Response? {
        switch self {
        case .twilio: TwilioAnswer.hold(received, as: callback, flow: flow, movingTo: destination)
        }
    }

    /// Tells the caller that the call cannot go on, and ends it.
    package func apology(flow: FlowDefinition) -> Response {
        switch self {
        case .twilio: TwilioAnswer.apology(flow: flow)
        }
    }

    /// Checks a request to `/v1/callbacks/{provider}/{attempt}` and says what it reports.
    ///
    /// `level` is the attempt's, so that a request has the same key before and after an upgrade.
    package func receive(
        _ request: Request,
        at origins: [PublicOrigin],
        level: FeatureLevel
    ) throws(CallbackError) -> NormalizedCallback {
        switch self {
        case .twilio(let twilio): try twilio.receive(request, at: origins, level: level)
        }
    }

    /// The platform's form of a decision; the same arguments give the same bytes.
    ///
    /// `wasHeld` says that a poll has waited at this node, so the call need not pause before the next one.
    package func response(
        to callback: NormalizedCallback,
        answer: Answer,
        flow: FlowDefinition,
        wasHeld: Bool = false
    ) -> Response {
        switch self {
        case .twilio:
            TwilioAnswer.response(to: callback, answer: answer, flow: flow, wasHeld: wasHeld)
        }
    }
}
