package import Raft

/// A journal that was read from a disk, and what was in it.
package struct Recovered: ~Copyable {
    package let log: RecoveredLog
    /// Set if the end of the log was cut: where, and what was found there.
    ///
    /// Worth a log line.
    package let tornTail: TornTail?
    /// What was durable once and is not what was written.
    ///
    /// Worth a log line each, and the operator's attention: disks that lose data lose more.
    package let damage: [LogDamage]
    private var journal: LogJournal

    init(
        log: RecoveredLog,
        tornTail: TornTail?,
        damage: [LogDamage],
        journal: consuming LogJournal
    ) {
        self.log = log
        self.tornTail = tornTail
        self.damage = damage
        self.journal = journal
    }

    /// The journal, ready to go on.
    package consuming func takeJournal() -> LogJournal { journal }
}

/// The place at which an unfinished batch was cut off.
package struct TornTail: Hashable, Sendable {
    package var file: String
    package var offset: Int
    package var what: String

    package init(file: String, offset: Int, what: String) {
        self.file = file
        self.offset = offset
        self.what = what
    }
}

/// Damage that was found in the log.
package struct LogDamage: Hashable, Sendable {
    /// What was found, with file and place.
    package var error: JournalError
    /// Files that were moved aside; they can be looked into, and removed once the node has repaired.
    package var evidence: [String]
    /// The log ends before it now: the node is repairing.
    package var endsLog: Bool

    package init(error: JournalError, evidence: [String], endsLog: Bool) {
        self.error = error
        self.evidence = evidence
        self.endsLog = endsLog
    }
}

/// A state, kept elsewhere, that stands for the entries through one of them.
package struct LogCheckpoint: Hashable, Sendable {
    /// The last entry that the state stands for; committed.
    package var last: EntryID
    /// Its log time.
    package var time: Timestamp
    /// The term of every index through it.
    package var terms: [TermRun]
    /// It was fetched from another node when the log here ended before `last`: the log begins anew
    /// after it, and nothing is lost by that.
    package var isFetched: Bool

    package init(last: EntryID, time: Timestamp, terms: [TermRun], isFetched: Bool = false) {
        self.isFetched = isFetched
        self.last = last
        self.time = time
        self.terms = terms
    }

    /// Stands for nothing.
    package static let none = LogCheckpoint(last: .zero, time: .zero, terms: [])
}
