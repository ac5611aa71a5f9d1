import Raft
import Store

/// A position in a data file.
struct FileOffset: Hashable {
    /// The file's sequence number, which outlives its handle.
    let sequence: UInt64
    let offset: Int

    init(_ file: Run, _ offset: Int) { (sequence, self.offset) = (file.sequence, offset) }
}

/// The known corruption in the data files, so that each instance is counted and logged once.
///
/// `Scrubber` updates it after each file and each repair. Corruption is *unrepaired*
/// (`RunRemedy.kept`) if this node needs the bytes and has no other copy of them.
struct CorruptionLedger {
    private var remedies: [FileOffset: RunRemedy] = [:]
    /// While this is set, the node tells its peers that it is `damaged`.
    private(set) var unrepairedSince: Instant?
    /// The applied index when `unrepairedSince` was last set.
    private(set) var unrepairedSinceIndex = LogIndex.zero

    var count: Int { remedies.count }
    var unrepairedCount: Int { remedies.values.count { $0 == .kept } }

    func contains(_ location: FileOffset) -> Bool { remedies[location] != nil }

    /// Returns the location's previous remedy; call `endFile` after a file's last finding.
    mutating func record(_ remedy: RunRemedy, at location: FileOffset) -> RunRemedy? {
        remedies.updateValue(remedy, forKey: location)
    }

    mutating func endFile(applied: LogIndex, at now: Instant) {
        if unrepairedCount == 0 {
            unrepairedSince = nil
        } else if unrepairedSince == nil {
            (unrepairedSince, unrepairedSinceIndex) = (now, applied)
        }
    }

    mutating func remove(where isGone: (FileOffset) -> Bool) {
        guard !remedies.isEmpty else { return }
        remedies = remedies.filter { !isGone($0.key) }
        if unrepairedCount == 0 { unrepairedSince = nil }
    }
}
