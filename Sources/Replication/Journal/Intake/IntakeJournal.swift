internal import Raft

/// The files of a node's intake: records that were acknowledged before they stand in the log.
///
/// Pure: `append` says what to do on the disk, one batch at a time, and `recover` what was found
/// there. A record is durable with its batch and stays until a batch says that it is done; a file goes when
/// nothing in it or before it is needed. What is in the files is a set and no sequence, so a damaged
/// frame costs the records in it and no others.
package struct IntakeJournal: Sendable {
    struct File: Hashable, Sendable {
        var sequence: UInt64
        /// Records in it that are not done.
        var live = 0
        /// Bytes written, whole sectors, and in how many frames.
        var used = 0
        var frames: UInt64 = 0
        /// Where the pages end that frames go into now, and how many bytes they have: their copy lies right behind them.
        var blockEnd = 0
        var blockSize = 0

        /// Finds the place of a frame: a page that is lost has one copy of it only.
        ///
        /// - Returns: where it goes, and its copy; `nil` if there is no room.
        mutating func place(_ bytes: Int) -> (frame: Int, copy: Int)? {
            if used + bytes > blockEnd {
                let start = blockEnd + blockSize
                let pages = (bytes + UnreadablePage.size - 1) / UnreadablePage.size
                let block = pages * UnreadablePage.size
                guard start + 2 * block <= size else { return nil }
                (used, blockEnd, blockSize) = (start, start + block, block)
            }
            defer { used += bytes }
            return (used, used + blockSize)
        }
        var size: Int
    }

    let configuration: JournalConfiguration
    private let fileSize: Int
    /// Ascending; the last one is written to if it `isOpen`.
    var files: [File] = []
    /// Files of an earlier run are read and removed, and never written to.
    private var isOpen = false
    var nextSequence: UInt64 = 1
    var nextNumber: UInt64 = 1
    /// Where each record that is not done stands; looked up only.
    var places = RecordFiles()
    /// Older files that have a record as well; looked up only.
    ///
    /// Each start writes again what it finds, and may end before that is durable, though the next one can read it: the older
    /// file goes only when a batch of this process has the record.
    var olderPlaces: [UInt64: [UInt64]] = [:]
    /// What the disk has not given back at the start, and may yet.
    package internal(set) var unread: [UnreadIntake] = []
    /// The numbers of frames that were found in files of which something is `unread`; looked up only.
    var frames: [UInt64: Set<UInt64>] = [:]
    /// All records that the start has found, done or not, as long as there is something `unread`; looked up only.
    var known: Set<UInt64> = []
    /// As it was before the last batch, if that makes a file: there may be no room for it.
    private var before: [IntakeJournal] = []

    package init(_ configuration: JournalConfiguration, fileSize: Int = 1024 * 1024) {
        self.configuration = configuration
        self.fileSize = Sector.roundUp(max(fileSize, 4096))
    }

    /// Bytes of items in one batch, at most.
    package var maxBatchBytes: Int { fileSize / 2 }

    /// Bytes that the files take up on the disk.
    package var diskBytes: Int { files.reduce(0) { $0 + $1.size } }

    package mutating func takeNumber() -> UInt64 {
        defer { nextNumber += 1 }
        return nextNumber
    }

    /// The next batch begins a new file.
    package mutating func closeFile() { isOpen = false }

    /// The steps that make these items durable.
    ///
    /// - Precondition: the batch before is durable; their size is at most `maxBatchBytes`.
    package mutating func append(_ items: [IntakeItem]) -> [DiskOperation] {
        var operations: [DiskOperation] = []
        let bytes = items.reduce(0) { $0 + IntakeFrame.size(of: $1) }
        invariant(bytes <= maxBatchBytes, "an intake batch of \(bytes) bytes")
        before = []
        var place = isOpen ? files[files.count - 1].place(IntakeFrame.size(ofItems: bytes)) : nil
        let isNew = place == nil
        if isNew {
            before = [self]
            let frame = IntakeFrame.size(ofItems: bytes, cluster: configuration.cluster)
            let size = max(fileSize, 2 * (frame + UnreadablePage.size))
            files.append(File(sequence: nextSequence, size: size))
            operations.append(.create(file: IntakeName.file(nextSequence), size: size))
            nextSequence += 1
            isOpen = true
            place = files[files.count - 1].place(frame)
        }
        guard let place else { fatalError("invariant broken: no room in an empty file") }
        let file = files.count - 1
        files[file].frames += 1
        var frame = IntakeFrame(
            node: configuration.node,
            sequence: files[file].sequence,
            salt: configuration.salt,
            position: .init(frame: files[file].frames),
            cluster: isNew ? configuration.cluster : nil,
            items: items
        )
        let name = IntakeName.file(files[file].sequence)
        operations.append(.write(file: name, offset: place.frame, bytes: frame.encoded()))
        frame.position.isCopy = true
        operations.append(.write(file: name, offset: place.copy, bytes: frame.encoded()))
        operations.append(.sync(file: name))
        if isNew { operations.append(.syncDirectory) }
        for item in items {
            switch item {
            case .taken(let number, _):
                // Of an earlier run, and written again.
                forget(number)
                _ = places.move(number, to: files[file].sequence)
                files[file].live += 1
            case .done(let number): forget(number)
            }
        }
        operations += removals()
        return operations
    }

    /// There was no room for the file that the last batch was to make: none of it was done.
    package mutating func foundNoRoom() {
        let next = nextNumber
        invariant(before.count == 1, "no file was to be made")
        self = before[0]
        nextNumber = next
    }

    mutating func forget(_ number: UInt64) {
        guard let sequence = places.remove(number) else { return }
        isDone(in: sequence)
        for older in olderPlaces.removeValue(forKey: number) ?? [] { isDone(in: older) }
    }

    private mutating func isDone(in sequence: UInt64) {
        guard let place = files.firstIndex(where: { $0.sequence == sequence }) else { return }
        files[place].live -= 1
    }

    /// Removes the oldest files, as far as nothing in them is needed.
    ///
    /// In order: what a later file says is done may stand in an earlier one. Never the one that is written
    /// to, so that what it says stays, and none that is not read yet.
    private mutating func removals() -> [DiskOperation] {
        var operations: [DiskOperation] = []
        while files.count > 1, files[0].live == 0, !isUnread(files[0]) {
            operations.append(.remove(file: IntakeName.file(files[0].sequence)))
            operations.append(.syncDirectory)
            files.removeFirst()
        }
        return operations
    }
}

/// Names of intake files: `intake-`, 16 hexadecimal digits of the sequence number, `.rec`.
package enum IntakeName {
    private static let files = NumberedName("intake-", ".rec")

    package static func file(_ sequence: UInt64) -> String { files.file(sequence) }

    package static func sequence(_ file: String) -> UInt64? {
        // No node makes as many, and their records are numbered after them.
        files.number(of: file).flatMap { $0 < UInt64(UInt32.max) ? $0 : nil }
    }
}
