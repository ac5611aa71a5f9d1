internal import Digest
internal import Raft

/// Part of an intake file.
package struct IntakePlace: Hashable, Sendable {
    package var file: String
    /// Bytes of the file.
    package var range: Range<Int>
}

/// Part of an intake file that the disk did not give back at the start.
///
/// It is no damage yet: nobody else has what is in it, and a disk that was away for a moment gives it back.
package struct UnreadIntake: Hashable, Sendable {
    package var place: IntakePlace
    fileprivate var sequence: UInt64
    /// Of the file, if any frame of it could be read.
    fileprivate var salt: UInt64?
    /// Nothing whole stands behind it: it may hold an unfinished write.
    fileprivate var endsFile: Bool
    /// The last copy in the file is not whole, and its frame may stand here.
    fileprivate var mayHoldLast: Bool
    /// Where the copies lie of the last block that the start has found.
    fileprivate var copies: Range<Int>
    /// A page of it stands in a place of its own.
    package static var pageSize: Int { UnreadablePage.size }
    /// Stands for a byte that is missing.
    package static var filler: UInt8 { UnreadablePage.filler }
}

extension IntakeJournal {
    /// What was found in the files at a start.
    package struct Recovered: Sendable {
        package var journal: IntakeJournal
        /// Records that no batch called done, in the order in which they were taken in.
        package var records: [IntakeRecord]
        /// Frames of which no copy is what was written, but for what is `unread`: what stood in them is lost.
        package var damage: [IntakePlace]
    }

    package typealias IntakeRecord = (number: UInt64, payload: [UInt8])

    /// So many numbers belong to each file, from its own on: what cannot be read now may hold any of those before.
    private static let numbersPerFile: UInt64 = 1 << 32

    /// Reads the files, which must be this node's.
    package static func recover(
        from disk: inout some Disk,
        configuration: JournalConfiguration,
        fileSize: Int = 1024 * 1024
    ) throws(JournalError) -> Recovered {
        var journal = IntakeJournal(configuration, fileSize: fileSize)
        var damage: [IntakePlace] = []
        var payloads: [UInt64: [UInt8]] = [:]
        var done: Set<UInt64> = []
        let names: [String]
        do { names = try disk.list() } catch { throw .disk(error) }
        for sequence in names.compactMap(IntakeName.sequence).sorted() {
            let name = IntakeName.file(sequence)
            let (bytes, unreadable): ([UInt8], [Range<Int>])
            do {
                (bytes, unreadable) = try disk.readAround(name, at: 0, count: disk.size(of: name))
            } catch { throw .disk(error) }
            let found = try FoundFrames(bytes, of: sequence, at: 0, salt: nil, configuration)
            journal.files.append(File(sequence: sequence, used: bytes.count, size: bytes.count))
            journal.nextSequence = sequence + 1
            for item in found.items {
                switch item {
                case .taken(let number, let payload):
                    payloads[number] = payload
                    journal.found(number, in: sequence)
                case .done(let number):
                    done.insert(number)
                    journal.nextNumber = max(journal.nextNumber, number + 1)
                }
            }
            func note(_ range: Range<Int>, endsFile: Bool) {
                let place = IntakePlace(file: name, range: range)
                if unreadable.contains(where: { $0.overlaps(range) }) {
                    journal.frames[sequence] = found.numbers
                    journal.unread.append(
                        UnreadIntake(
                            place: place,
                            sequence: sequence,
                            salt: found.salt,
                            endsFile: endsFile,
                            mayHoldLast: found.mayHoldLast(range, of: bytes),
                            copies: found.copies
                        )
                    )
                } else if found.damage.contains(range) {
                    damage.append(place)
                }
            }
            // Also where no number is lacking: nothing tells of the last frame but itself.
            for range in found.gaps { note(range, endsFile: false) }
            if let end = found.torn { note(end, endsFile: true) }
        }
        journal.nextNumber = max(journal.nextNumber, journal.nextSequence * numbersPerFile)
        if !journal.unread.isEmpty { journal.known = done.union(payloads.keys) }
        for number in done { journal.forget(number) }
        return Recovered(
            journal: journal,
            records: sorted(payloads.filter { !done.contains($0.key) }),
            damage: damage
        )
    }

    private static func sorted(_ payloads: [UInt64: [UInt8]]) -> [IntakeRecord] {
        payloads.sorted { $0.key < $1.key }.map { (number: $0.key, payload: $0.value) }
    }

    /// A file has this record, which is not done as far as is known.
    private mutating func found(_ number: UInt64, in sequence: UInt64) {
        nextNumber = max(nextNumber, number + 1)
        // Otherwise it is a second time in this file.
        guard places[number] != sequence else { return }
        if let older = places.move(number, to: sequence) {
            olderPlaces[number, default: []].append(older)
        }
        guard let file = files.lastIndex(where: { $0.sequence == sequence }) else { return }
        files[file].live += 1
    }

    func isUnread(_ file: File) -> Bool { unread.contains { $0.sequence == file.sequence } }

    // MARK: What could not be read

    /// A part that was `unread` has been read, or some of it.
    ///
    /// What it says is done counts for what it holds itself only: the log knows a record that comes to it once more.
    ///
    /// - Parameters:
    ///   - bytes: of the whole part, with ``UnreadIntake/filler`` where they are missing.
    ///   - part: which part that is.
    ///   - isWhole: none are missing.
    ///   - isLast: nothing more of it is waited for.
    /// - Precondition: no batch is under way, which may be taken back.
    /// - Returns: the records in it that were not known before, and what is lost if this `isLast`.
    /// - Throws: `JournalError` if a frame is another node's, or of a newer version.
    package mutating func read(
        _ bytes: [UInt8],
        of part: UnreadIntake,
        isWhole: Bool,
        isLast: Bool
    ) throws(JournalError) -> (records: [IntakeRecord], damage: [IntakePlace]) {
        let found = try FoundFrames(
            bytes,
            of: part.sequence,
            at: part.place.range.lowerBound,
            salt: part.salt,
            configuration
        )
        var payloads: [UInt64: [UInt8]] = [:]
        for case .taken(let number, let payload) in found.items {
            // Known and not done, it may be durable nowhere else.
            if known.contains(number) {
                if places[number] != nil { self.found(number, in: part.sequence) }
            } else {
                payloads[number] = payload
            }
        }
        for case .done(let number) in found.items { payloads[number] = nil }
        for number in payloads.keys {
            self.found(number, in: part.sequence)
            known.insert(number)
        }
        let records = IntakeJournal.sorted(payloads)
        frames[part.sequence]?.formUnion(found.numbers)
        guard isLast else { return (records, []) }
        unread.removeAll { $0 == part }
        if unread.isEmpty { known = [] }
        var damage = found.gaps
        if let end = found.torn, !part.endsFile || !isWhole { damage.append(end) }
        let mayLackLast =
            part.endsFile ? found.spoiledPlaces(in: bytes, of: part) > 1 : part.mayHoldLast
        // What is nowhere else shows once all parts of the file were tried.
        if let numbers = frames[part.sequence], !numbers.isEmpty, isWhole || !mayLackLast {
            let isOver = !unread.contains { $0.sequence == part.sequence }
            damage = isOver && FoundFrames.lacksAny(numbers) ? [part.place.range] : []
            if isOver { frames[part.sequence] = nil }
        }
        return (records, damage.map { IntakePlace(file: part.place.file, range: $0) })
    }
}

/// What stands in a part of an intake file.
private struct FoundFrames {
    var items: [IntakeItem] = []
    /// Places of the file that hold nothing whole, and have something whole behind them.
    var gaps: [Range<Int>] = []
    /// From where on there is nothing whole.
    var torn: Range<Int>?
    var salt: UInt64?
    /// The numbers of frames of which a copy is whole; earlier versions gave them none, and wrote each once.
    var numbers: Set<UInt64> = []
    /// The pages with the copies of the last block whose first frame is whole.
    var copies: Range<Int> = 0..<0
    /// Those of the gaps that are not all zeroes.
    private var filled: [Range<Int>] = []

    /// Gaps that held something which is nowhere else: no unfinished write, since there is something whole behind them.
    var damage: [Range<Int>] {
        guard !numbers.isEmpty else { return gaps }
        guard FoundFrames.lacksAny(numbers) else { return [] }
        return filled.isEmpty ? gaps : filled
    }

    /// Whether neither copy is there of a frame before the last one.
    static func lacksAny(_ numbers: Set<UInt64>) -> Bool {
        UInt64(numbers.count) < numbers.max() ?? 0
    }

    /// Whether a gap of a whole file may hold a frame whose copy stands, spoiled, behind the last whole one.
    func mayHoldLast(_ gap: Range<Int>, of bytes: [UInt8]) -> Bool {
        guard let end = torn?.lowerBound, end % UnreadablePage.size != 0,
            !bytes[end..<min(end + Sector.size, bytes.count)].isBlank
        else { return false }
        return gap == gaps.last || gap.contains(end - UnreadablePage.size)
    }

    /// How many pages of a part hold what is neither a frame nor zeroes; the copies of the last block count as one.
    ///
    /// A frame that is lost leaves two.
    func spoiledPlaces(in bytes: [UInt8], of part: UnreadIntake) -> Int {
        let start = part.place.range.lowerBound
        let last = copies.isEmpty ? part.copies : copies
        var ranges = gaps
        if let torn { ranges.append(torn) }
        var pages: Set<Int> = []
        for range in ranges {
            for at in stride(from: range.lowerBound, to: range.upperBound, by: Sector.size) {
                let from = at - start
                if bytes[from..<min(from + Sector.size, bytes.count)].isBlank { continue }
                pages.insert((last.contains(at) ? last.lowerBound : at) / UnreadablePage.size)
            }
        }
        return pages.count
    }

    /// Reads frame after frame; the file is that of `sequence`, and its salt `known` or that of the first frame.
    ///
    /// `start` is where in the file the bytes stand.
    /// - Throws: `JournalError` if a frame is another node's, or of a newer version.
    init(
        _ bytes: [UInt8],
        of sequence: UInt64,
        at start: Int,
        salt known: UInt64?,
        _ configuration: JournalConfiguration
    ) throws(JournalError) {
        let name = IntakeName.file(sequence)
        var offset = 0
        salt = known
        var torn: Int?
        while offset < bytes.count {
            guard let (frame, size) = try IntakeFrame.read(bytes, at: offset, file: name),
                frame.sequence == sequence, salt == nil || frame.salt == salt
            else {
                if torn == nil { torn = offset }
                offset += Sector.size
                continue
            }
            guard frame.node == configuration.node else {
                throw .otherNode(file: name, found: frame.node, expected: configuration.node)
            }
            if let cluster = frame.cluster, cluster != configuration.cluster {
                throw .otherCluster(
                    file: name,
                    found: cluster,
                    expected: configuration.cluster
                )
            }
            if let from = torn {
                gaps.append(start + from..<start + offset)
                if !bytes[from..<offset].isBlank { filled.append(start + from..<start + offset) }
            }
            torn = nil
            salt = frame.salt
            if frame.position.frame > 0 { numbers.insert(frame.position.frame) }
            // Only the first frame of a block begins a page.
            if !frame.position.isCopy, (start + offset) % UnreadablePage.size == 0 {
                let pages = (size + UnreadablePage.size - 1) / UnreadablePage.size
                let block = pages * UnreadablePage.size
                let blockEnd = start + offset + block
                copies = blockEnd..<blockEnd + block
            }
            items += frame.items
            offset += size
        }
        if let torn { self.torn = start + torn..<start + bytes.count }
    }
}
