import Client
import Digest
import FoundationEssentials
import Glibc
import Reactor
import Text
import Verification

/// What an audit keeps between runs: a JSON file, and a side file of the attempt IDs that it has seen.
final class AuditState {
    private struct Document: Codable {
        var origin: String
        var checkpoint: String?
        var unlinked_checkpoints: [String]
        var size: UInt64
        var frontier: [String]
        /// The length and checksum of the side file; an interrupted save may have appended more.
        var id_bytes: UInt64
        var id_checksum: UInt64
    }

    /// The first half of an ID's SHA-256.
    private struct IDHash: Hashable { var high, low: UInt64 }

    /// A record of the side file is an `IDHash` and a sequence, as three little-endian words.
    private static let recordBytes = 24
    private static let maxBytes = 16 << 20

    let path: String
    /// `nil` before the first save.
    private(set) var origin: String?
    /// The checkpoint of the last finished run.
    private(set) var checkpoint: SignedCheckpoint?
    /// The tree of the items read so far.
    var tree = MerkleFrontier()
    /// Whether the side file lacks IDs of items in `tree`.
    private(set) var hasLostIDs = false
    private var unlinked: [String] = []
    private let descriptor: Int32
    private var sequences: [IDHash: UInt64] = [:]
    private var savedBytes = 0
    private var unsaved: [UInt8] = []
    private var checksum: UInt64 = 0

    init(path: String) throws(CommandFailure) {
        self.path = path
        // Refuses a wrong path before it creates a side file there.
        _ = try AuditState.read(path)
        descriptor = unsafe open(path + ".ids", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure(.usage, "cannot be opened") }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw CommandFailure(.usage, "\(path) is in use by another audit")
        }
        guard let (document, saved, frontier) = try AuditState.read(path) else { return }
        (origin, checkpoint, tree) = (document.origin, saved, frontier)
        unlinked = document.unlinked_checkpoints
        try loadIDs(document)
    }

    deinit { close(descriptor) }

    private static func read(_ path: String) throws(CommandFailure)
        -> (Document, SignedCheckpoint?, MerkleFrontier)?
    {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let bytes = Data(try contents(of: path, limit: maxBytes))
        let invalid = CommandFailure(
            .usage,
            "\(path) is not the state of an audit; restore it, or name a new file to begin a new audit"
        )
        guard let document = try? JSONDecoder().decode(Document.self, from: bytes),
            let tree = MerkleFrontier(
                size: document.size,
                hashes: document.frontier.map { Base64.decode($0) ?? [] }
            )
        else { throw invalid }
        guard let note = document.checkpoint else { return (document, nil, tree) }
        guard let checkpoint = try? SignedCheckpoint(parsing: Array(note.utf8)[...]) else {
            throw invalid
        }
        return (document, checkpoint, tree)
    }

    private func loadIDs(_ document: Document) throws(CommandFailure) {
        let length = Int(clamping: document.id_bytes)
        let bytes = try contents(of: path + ".ids", limit: min(length, .max - 1))
        if bytes.count >= length {
            sequences.reserveCapacity(length / AuditState.recordBytes)
            for record in 0..<length / AuditState.recordBytes {
                let start = record * AuditState.recordBytes
                _ = insert(hash(in: bytes, at: start), word(in: bytes, at: start + 16))
            }
        }
        hasLostIDs = bytes.count < length || checksum != document.id_checksum
        if hasLostIDs { (sequences, checksum) = ([:], 0) } else { savedBytes = length }
    }

    /// Records an outcome, and returns the sequence of the same ID's previous one.
    func note(_ attempt: AttemptID, at sequence: UInt64) -> UInt64? {
        let digest = SHA256.hash(of: Array(attempt.text.utf8))
        unsaved += digest.prefix(16)
        unsaved += (0..<8).map { UInt8(truncatingIfNeeded: sequence >> (8 * $0)) }
        return insert(hash(in: digest, at: 0), sequence)
    }

    /// Replaces the checkpoint; the old one is kept as evidence unless the new one is known to extend it.
    func finish(with new: SignedCheckpoint, isLinked: Bool) throws(CommandFailure) {
        if let checkpoint, !isLinked { unlinked.append(checkpoint.note) }
        checkpoint = new
        try save(origin: new.head.origin)
    }

    /// Syncs the IDs first, so that the state never refers to any that a crash has lost.
    func save(origin: String) throws(CommandFailure) {
        guard ftruncate(descriptor, savedBytes) == 0,
            unsafe pwrite(descriptor, unsaved, unsaved.count, savedBytes) == unsaved.count,
            fdatasync(descriptor) == 0
        else { throw failure(.no, "cannot be written") }
        savedBytes += unsaved.count
        unsaved = []
        let document = Document(
            origin: origin,
            checkpoint: checkpoint?.note,
            unlinked_checkpoints: unlinked,
            size: tree.size,
            frontier: tree.hashes.map(Base64.string),
            id_bytes: UInt64(savedBytes),
            id_checksum: checksum
        )
        try write(JSON.text(document) + "\n", to: path, mode: 0o600, syncs: true)
    }

    private func insert(_ hash: IDHash, _ sequence: UInt64) -> UInt64? {
        checksum = checksum &* 31 &+ hash.high &+ hash.low &+ sequence
        return sequences.updateValue(sequence, forKey: hash)
    }

    private func hash(in bytes: [UInt8], at start: Int) -> IDHash {
        IDHash(high: word(in: bytes, at: start), low: word(in: bytes, at: start + 8))
    }

    private func word(in bytes: [UInt8], at start: Int) -> UInt64 {
        bytes[start..<start + 8].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    private func failure(_ status: ExitStatus, _ what: String) -> CommandFailure {
        CommandFailure(status, SystemError("\(path).ids: \(what)", code: errno).description)
    }
}

extension SignedCheckpoint {
    fileprivate var note: String { String(bounded: bytes) }
}
