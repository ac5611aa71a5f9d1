internal import Raft
internal import Verification

/// What a node answers to a post.
enum Reply: Hashable {
    case decided(Decision)
    case polled(Answer)
    case opened(AttemptView)
    case attempt(AttemptView)
    /// What the node itself knew, having applied the entries through an index.
    case local(AttemptView?, appliedIndex: Int)
    /// The committed outcome, before the callback is in the log.
    case late(Decision)
    /// Acknowledged before it is in the log, and not decided.
    case takenIn
    case notFound
    case refused(Refusal)
    /// Signed with a secret that the node does not have (yet, or any more).
    case forbidden
    /// Not now; nothing is claimed.
    case unavailable
    /// No answer at all: nobody listens, or the process died.
    case noConnection
}

/// A post that reached a node.
struct Request {
    var attempt: Int
    var post: Int
    var tries: Int
    var node: Int
    /// Generation of the platform's secret.
    var secret: Int
    /// When it reached the node.
    var arrivedAt: UInt64 = 0
    /// Entries acknowledged anywhere before it arrived end here.
    var floor: Int = 0
    /// The name of its command in the log.
    var id: RequestID?
    /// As the node took it, if it is one.
    var callback: Callback?
    /// The platform waits no more.
    var isOver = false
}

extension Reply {
    var code: UInt64 {
        switch self {
        case .decided(let decision): UInt64(decision.disposition.rawValue) + 8
        case .polled: 1
        case .opened: 2
        case .attempt: 3
        case .notFound: 4
        case .late(let decision): UInt64(decision.disposition.rawValue) + 16
        case .takenIn: 3
        case .refused: 5
        case .forbidden: 6
        case .unavailable: 7
        case .noConnection: 8
        case .local(let view, _): view == nil ? 1 : 2
        }
    }

    var words: String {
        switch self {
        case .decided(let decision):
            "\(decision.disposition.name), \(decision.answer.state.name) "
                + "(index \(decision.answer.index.number)), next \(decision.answer.next)"
        case .late(let decision): "from the intake: \(decision.disposition.name)"
        case .takenIn: "taken in"
        case .polled(let answer): "poll: \(answer.state.name), next \(answer.next)"
        case .opened(let view): "opened, expires at \(view.expiresAt.milliseconds)"
        case .attempt(let view): "read: \(view.state.name)"
        case .local(let view, let index):
            "local read at \(index): \(view?.state.name ?? "not known here")"
        case .notFound: "not found"
        case .refused(let refusal): "refused: \(refusal)"
        case .forbidden: "forbidden"
        case .unavailable: "unavailable"
        case .noConnection: "(no connection)"
        }
    }
}
