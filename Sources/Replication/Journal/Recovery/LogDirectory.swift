import Raft

/// The log's files as startup has found them, before it changes any.
struct LogDirectory {
    let configuration: JournalConfiguration
    /// All files of the data directory.
    let names: [String]
    /// The segments from `oldestSequence` on, in order.
    let segmentFiles: [String]
    /// The number of the oldest segment that should exist; older ones were removed on purpose.
    let oldestSequence: UInt64
    let promise: PromiseReading

    init(on disk: inout some Disk, _ configuration: JournalConfiguration) throws(JournalError) {
        self.configuration = configuration
        do { names = try disk.list() } catch { throw .disk(error) }
        promise = try PromiseReading(from: &disk, names: names, configuration: configuration)
        let oldest = promise.newest?.firstSegment ?? 1
        oldestSequence = oldest
        segmentFiles = names.compactMap(SegmentName.sequence).sorted().filter { $0 >= oldest }
            .map(SegmentName.file)
    }

    /// The newest vote record; `nil` if there is none, or if a newer one may have been lost.
    var certainPromise: Promise? { promise.mayBeStale ? nil : promise.newest }

    func hasIndex(of sequence: UInt64) -> Bool { names.contains(SegmentName.index(sequence)) }

    /// An unused name under which a corrupt file is kept for diagnosis.
    func diagnosticName(for file: String) -> String {
        var number = 1
        while names.contains("damaged-\(number)-\(file)") { number += 1 }
        return "damaged-\(number)-\(file)"
    }
}

/// The log and `PROMISE` each hold the term and the vote, and either copy may be the newer one.
extension Promise {
    func conflict(with logged: HardState) -> JournalError? {
        guard term == logged.currentTerm, let vote, let other = logged.votedFor, vote != other
        else { return nil }
        return .damaged(
            file: Promise.file,
            offset: 0,
            what: "it has a vote for \(vote) in term \(term), the log one for \(other)"
        )
    }

    func merged(into logged: HardState) -> HardState {
        var state = logged
        state.isRepairing = state.isRepairing || isRepairing
        if term > state.currentTerm {
            state.currentTerm = term
            state.votedFor = vote
        } else if term == state.currentTerm {
            state.votedFor = state.votedFor ?? vote
        }
        return state
    }
}
