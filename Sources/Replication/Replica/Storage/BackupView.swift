package import Journal
package import Raft

/// What a backup consists of, as far as it is known.
package enum BackupView: Hashable, Sendable {
    package struct File: Hashable, Sendable {
        package var name: String
        package var bytes: Int
        /// CRC-32C: of a checkpoint without its last four bytes, which have it, of a run's list of records.
        package var checksum: UInt32
    }

    /// What a backup of `entry` consists of: the state as of that entry, and the log through it.
    package struct Contents: Hashable, Sendable {
        package var entry: EntryID
        /// Of that entry, in log time.
        package var time: Timestamp
        /// The oldest entry of the log that is copied.
        package var firstIndex: LogIndex
        /// A majority of the nodes has said that its states are the same as of that entry or a later one.
        package var isCompared: Bool
        package var files: [File]
    }

    case preparing
    /// Part of the log was found missing since the backup was begun: it waits until that is there again.
    case logIncomplete
    case ready(Contents)
}

/// Why a backup is not begun.
package enum BackupRefusal: Hashable, Sendable {
    /// As many are being taken as may.
    case tooMany
    /// Nothing was applied yet.
    case nothingThere
    /// This node's state is not to be trusted, or it is about to have another.
    case notServing
    /// Part of the log is not on this disk, and is fetched from the others.
    case logIncomplete
}

/// A piece of a backup has been read, or could not be.
package struct BackupPiece: Hashable, Sendable {
    package var context: UInt64
    package var result: Result<[UInt8], JournalError>
}

/// Whether a piece of a backup is read.
package enum BackupReading: Hashable, Sendable {
    /// A `BackupPiece` will tell.
    case begun
    case known([UInt8])
    /// The backup is over, or there never was one.
    case unknownBackup
    /// It is not ready, or consists of other things.
    case notInIt
}
