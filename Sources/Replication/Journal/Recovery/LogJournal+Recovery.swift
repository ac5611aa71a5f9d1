package import Raft

extension LogJournal {
    /// Opens the log at startup: reads the evidence, decides, and acts.
    ///
    /// `RecoveryDecision.swift` has every state in which a log can be found, and what happens to it.
    /// - Parameters:
    ///   - disk: the files; it need not hold any.
    ///   - configuration: whose log it has to be.
    ///   - checkpoint: what is known of the log already; only what follows is read.
    ///   - known: an entry that the log has, as somebody else knows: if it does not, that is damage.
    ///   - committed: gets each entry after the checkpoint that is known to be committed, oldest
    ///     first, each once. If this function throws, what was given before is no complete log.
    /// - Returns: the journal, ready to go on, and what a Raft node needs of the log.
    /// - Throws: `JournalError` with the reason why the log cannot be used.
    package static func recover(
        from disk: inout some Disk,
        configuration: JournalConfiguration,
        after checkpoint: LogCheckpoint = .none,
        through known: EntryID? = nil,
        committed: (Entry) -> Void
    ) throws(JournalError) -> Recovered {
        guard (1...SegmentHeader.maxClusterBytes).contains(configuration.cluster.utf8.count) else {
            throw .invalidClusterName(configuration.cluster)
        }
        let directory = try LogDirectory(on: &disk, configuration)
        let (log, evidence) = try LogScanner.scan(
            directory,
            on: &disk,
            after: checkpoint,
            through: known,
            committed
        )

        var opener = LogOpener(log, in: directory, after: checkpoint)
        switch RecoveryDecision(evidence) {
        case .resume(let torn): try opener.truncate(torn, resetsLog: false, on: &disk)
        case .reset(let torn): try opener.truncate(torn, resetsLog: true, on: &disk)
        case .repair(let error): try opener.setAside(error, resetsLog: false, on: &disk)
        case .repairAndReset(let error): try opener.setAside(error, resetsLog: true, on: &disk)
        case .refuse(let error): throw error
        }
        return try opener.open(on: &disk)
    }
}
