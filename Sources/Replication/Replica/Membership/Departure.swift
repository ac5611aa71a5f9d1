/// This node's side of its own removal.
///
/// It stays a full member until the removal is committed, so a slow exit cannot cost the quorum.
struct Departure {
    private enum Phase { case staying, draining, idle }
    private var phase = Phase.staying

    var isRequested: Bool { phase != .staying }
    /// It takes no more requests, so its intake can only shrink.
    var isIdle: Bool { phase == .idle }

    mutating func request() { if phase == .staying { phase = .draining } }
    mutating func finishServing() { if phase == .draining { phase = .idle } }
}

/// How far a peer's removal has come, as the leader knows it.
enum DepartureStage: Hashable, Sendable {
    /// It has been asked to stop, which cannot be undone.
    case draining
    /// It has finished its requests, and its intake is committed.
    case ready
}
