/// What a person and the oracles know of a call, whether a platform plays it or a team's own IVR.
protocol DayCall: AnyObject {
    /// It has gone on at another node, or was held by a rebuilding one, which cannot tell an entry from a PIN.
    var mayHaveLostEntry: Bool { get }
    /// It had moved to its fallback node, which has then stopped too.
    var hasLostBothNodes: Bool { get }
    var hasReachedTarget: Bool { get }
    var endedAt: Double? { get }
    /// How many of the person's entries a node has answered.
    var acknowledgedEntries: Int { get }
    /// Its newest entry has got no answer but holds and failures, so a node may still have it in its intake.
    var isEntryHeld: Bool { get }
    /// The requests and responses, for the reader of a failure.
    var transcript: [String] { get }
}

/// What a person does after a prompt.
enum Reaction {
    case keys(String, pound: Bool = false)
    case silence, hangUp
}
