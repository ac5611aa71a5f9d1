package import HTTP
package import Verification

/// A voice platform: authenticates its callbacks, parses them and renders the responses.
package protocol Provider: Sendable {
    /// The name in URLs, secrets, callback keys and metrics.
    static var name: String { get }

    /// How long a callback may wait in all: the platform's read timeout, less the time on the network.
    var maxHold: Duration { get }

    /// Authenticates and parses a request to `/v1/callbacks/{provider}`, with or without an attempt.
    ///
    /// `level` is the attempt's, so that a request has the same key before and after an upgrade. `attempt` is nil
    /// while the attempt of a call at the fixed URL is not known.
    func receive(
        _ request: Request,
        at origins: [PublicOrigin],
        level: FeatureLevel,
        attempt: AttemptID?
    ) throws(CallbackError) -> NormalizedCallback

    /// Renders a decision; the same arguments give the same bytes, whose URLs work from both forms of the URL.
    ///
    /// `wasHeld` says that a poll has waited at this node, so the call need not pause before the next one.
    func response(
        to callback: NormalizedCallback,
        answer: Answer,
        flow: FlowDefinition,
        wasHeld: Bool
    ) -> Response

    /// The response to a callback that needs no next step, whatever becomes of it; nil for one that does.
    func acknowledgement(of callback: NormalizedCallback) -> Response?

    /// Tells a call to wait and send the callback again, with the same key and meaning.
    ///
    /// - Parameters:
    ///   - received: the request.
    ///   - callback: the same, with its digits' digest and its time of receipt; nil if this node cannot tell
    ///     the call's attempt.
    ///   - now: the time of receipt, for want of a callback.
    ///   - flow: the attempt's, or the default flow if this node does not know the attempt.
    ///   - destination: the node that the call asks next; `nil` for this one.
    /// - Returns: nil if the platform cannot hold a call, or wants no document.
    func hold(
        _ received: NormalizedCallback,
        as callback: Callback?,
        at now: WallTime,
        flow: FlowDefinition,
        movingTo destination: PublicOrigin?
    ) -> Response?

    /// Tells the caller that the call cannot go on, and ends it.
    func apology(flow: FlowDefinition) -> Response
}

extension Provider {
    package var name: String { Self.name }
}
