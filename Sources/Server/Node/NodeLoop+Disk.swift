import HTTP
import Raft
import Replica

/// What the node says of its disk.
extension NodeLoop {
    /// What a request for which there is no room is answered.
    func noRoom() -> Problem {
        .diskFull(
            retryAfter: 5,
            leader: replica.raft.leader?.number,
            isOwn: replica.diskRoom == .none
        )
    }
}

extension NodeStatus {
    /// The disk's state in one word, the worst first.
    var disk: String {
        if isDiskStalled { return "stalled" }
        switch room {
        case .enough: return "good"
        case .reserve: return "reserve"
        case .none: return "full"
        }
    }
}

extension Gauges.Scrub {
    init(_ counts: ScrubCounts) {
        self.init(bytes: counts.bytes, rounds: counts.rounds, damages: counts.damages)
    }
}

extension Gauges.DiskRoom {
    init(_ room: DiskRoom) {
        switch room {
        case .enough: self = .enough
        case .reserve: self = .reserve
        case .none: self = .none
        }
    }
}
