import Configuration
import Backup
import Client
import HTTP
import Journal
import Raft
import Reactor
import Store
import Text
import Verification

/// Looks into a data directory without a node.
package enum InspectCommand {
    package static let command = Command(
        name: "inspect",
        operands: ["DIR"],
        summary: "verify a data directory or a backup offline",
        example: "/var/backups/verdict",
        details: """
            Verifies the log, the checkpoint and its data files, the index files, PROMISE (the persisted term and
            vote), IDENTITY and the intake. If DIR is a backup, describes and verifies the backup. Changes nothing
            and shows no digits, challenges or other secrets. Equal checksums ("sum") mean identical states.

            Exits 1 and prints the file and offset if data is corrupt. An unfinished write at the end of the
            log is not corruption: the node truncates it at startup. On a running node the latest write may
            appear unfinished. Also exits 1 if DIR is neither a data directory nor a backup.

            --compare lists the attempts that differ between DIR and DIR2, and exits 1 if there are any.
            If the node saved a copy of its state when it diverged, that copy stands in for DIR.
            """,
        options: [
            .init(
                name: "--entries",
                value: "A-B",
                help: "also show these log entries; a single number shows one entry"
            ),
            .init(
                name: "--compare",
                value: "DIR2",
                help:
                    "list the attempts that differ in another data directory of the cluster"
            ),
            .json,
        ]
    ) { arguments throws(CommandFailure) in
        let directory = arguments.operands[0]
        if let other = arguments.value("--compare") {
            return try compare(directory, with: other, asJSON: arguments.has("--json"))
        }
        let wanted = try range(arguments)
        if let backup = try backup(directory) {
            guard wanted == nil else {
                throw arguments.failure(
                    "--entries is for data directories, and \(directory) is a backup"
                )
            }
            Terminal.print(
                arguments.has("--json")
                    ? BackupReport.document(backup, directory: directory)
                    : BackupReport.text(backup, directory: directory)
            )
            return backup.damage.isEmpty ? .done : .no
        }
        let inspection: LogInspection
        let state: StateInspection
        let intake: IntakeInspection?
        let index: IndexInspection
        let names: [String]
        let unreadable: [LogInspection.Damage]
        do {
            let progress = ProgressDisk(try UncachedDisk(directory: directory), "checking")
            defer { progress.end() }
            var disk = ReadableDisk(progress)
            names = try disk.list()
            // In this order, since a running node writes on: a checkpoint's log is there before it.
            state = try StateInspection(&disk)
            inspection = try LogInspection(
                &disk,
                entries: wanted,
                after: state.manifest?.entry.index ?? .zero
            )
            let owner =
                inspection.identity.map { ($0.cluster, $0.node) }
                ?? state.manifest.map { ($0.cluster, $0.node) }
            intake = try owner.map { owner throws(JournalError) in
                try IntakeInspection(&disk, cluster: owner.0, node: owner.1)
            }
            index = IndexInspection(names, on: &disk)
            unreadable = disk.damage
        } catch {
            throw CommandFailure(.no, "\(directory): \(error)")
        }
        guard names.contains(where: isOfNode) else {
            throw CommandFailure(
                .no,
                "\(directory) is neither a node's data directory nor a backup"
            )
        }
        var damage = unreadable + inspection.damage + state.damage + (intake?.damage ?? [])
        damage += index.damage
        if names.contains(RestoreMark.file) {
            let what =
                "the directory was not restored to the end: empty it and restore it again"
            damage.append(LogInspection.Damage(file: RestoreMark.file, offset: 0, what: what))
        }
        if let manifest = state.manifest, !manifest.isFetched,
            inspection.lastEntry.index < manifest.entry.index
        {
            let what = "it stands for entries through \(manifest.entry), the log ends before"
            damage.append(LogInspection.Damage(file: RunName.manifest, offset: 0, what: what))
        }
        if !names.contains(IdentityFile.name), names.contains(where: needsIdentity) {
            let what = "the file is missing: nothing says whose directory this is"
            damage.insert(
                LogInspection.Damage(file: IdentityFile.name, offset: 0, what: what),
                at: 0
            )
        }
        if inspection.identity?.isFormed == true, !names.contains(where: LogInspection.isPromise) {
            let what =
                "the file is missing: unless this node is the only voter, it will need verdict readmit"
            damage.append(LogInspection.Damage(file: "PROMISE", offset: 0, what: what))
        }
        Terminal.print(
            arguments.has("--json")
                ? document(inspection, state, intake, damage)
                : text(inspection, state, intake, index, damage, showsEntries: wanted != nil)
        )
        return damage.isEmpty ? .done : .no
    }

    /// Whether a file is written by nodes only that have an identity; a first start makes the promise before.
    private static func needsIdentity(_ name: String) -> Bool {
        isOfNode(name) && !LogInspection.isPromise(name)
    }

    /// Whether a file is one that a node makes in its data directory; what it tells people is none.
    private static func isOfNode(_ name: String) -> Bool {
        LogInspection.isOfLog(name) || name == RunName.manifest
            || RunName.sequence(name) != nil || IntakeName.sequence(name) != nil
    }

    /// What is in the directory if it is a backup.
    private static func backup(_ directory: String) throws(CommandFailure) -> BackupInspection? {
        do {
            var disk = ProgressDisk(try UncachedDisk(directory: directory), "checking")
            defer { disk.end() }
            guard BackupInspection.isBackup(try disk.list()) else { return nil }
            return try BackupInspection(&disk)
        } catch JournalError.missing(let file) {
            throw CommandFailure(
                .no,
                "\(directory): the backup is incomplete: \(file) is missing; take a new backup"
            )
        } catch {
            throw CommandFailure(.no, "\(directory): \(described(error))")
        }
    }

    private static func range(
        _ arguments: Arguments
    ) throws(CommandFailure) -> ClosedRange<UInt64>? {
        guard let text = arguments.value("--entries") else { return nil }
        let ends = text.split(separator: "-", omittingEmptySubsequences: false).map { UInt64($0) }
        guard (1...2).contains(ends.count), let low = ends[0], let high = ends[ends.count - 1],
            low >= 1, low <= high
        else { throw arguments.failure("--entries must be a range such as 10-20, is \"\(text)\"") }
        return low...high
    }

    // MARK: For people

    private static func text(
        _ inspection: LogInspection,
        _ state: StateInspection,
        _ intake: IntakeInspection?,
        _ index: IndexInspection,
        _ damage: [LogInspection.Damage],
        showsEntries: Bool
    ) -> String {
        var lines: [String] = []
        if let identity = inspection.identity {
            lines += [
                "node       \(identity.node.number) of cluster \(identity.cluster.escapingControls())",
                "directory  \(identity.directory), \(identity.starts) starts"
                    + (identity.isFormed ? "" : ", cluster not formed yet"),
            ]
            if let from = identity.copiedFrom { lines.append("copy of    \(from)") }
            if let index = identity.repairingThrough {
                lines.append("repairing  through entry \(index) at least")
            }
        } else {
            lines.append("no IDENTITY")
        }
        let hard = inspection.hardState
        lines.append(
            "log        ends with entry \(inspection.lastEntry), committed through "
                + "\(hard.commitIndex) at least"
        )
        lines.append("term       \(hard.currentTerm), vote \(shown(hard.votedFor))")
        if let promise = inspection.promise {
            lines.append(
                "promise    term \(promise.term), vote \(shown(promise.vote))"
                    + (promise.isRepairing ? ", repairing" : "")
            )
        }
        lines += ["", segments(inspection)]
        lines += self.lines(state) + self.lines(intake)
        if showsEntries { lines += ["", entries(inspection)] }
        if let tail = inspection.tornTail {
            lines += ["", "unfinished write: \(tail.file) at byte \(tail.offset): \(tail.what)"]
        }
        if let file = index.unfinished {
            lines += [
                "",
                "incomplete index file: \(file); the next start removes it, and no data is lost",
            ]
        }
        lines += damage.lines
        return lines.joined(separator: "\n")
    }

    private static func shown(_ node: NodeID?) -> String { node.map { "\($0.number)" } ?? "none" }

    private static func segments(_ inspection: LogInspection) -> String {
        let rows = inspection.segments.map { segment in
            [
                segment.file, "\(segment.bytes)", "\(segment.used)",
                segment.firstBatch.shown + "-" + segment.lastBatch.shown, "\(segment.records)",
                "\(segment.entries)", segment.firstEntry.map { "\($0)" } ?? "-",
                segment.lastEntry.map { "\($0)" } ?? "-",
            ]
        }
        return Terminal.table(
            ["segment", "bytes", "used", "batches", "records", "entries", "first", "last"],
            rows,
            right: [1, 2, 4, 5]
        )
    }

    private static func entries(_ inspection: LogInspection) -> String {
        let rows = inspection.places.map { place in
            [
                "\(place.entry.id)", "\(place.entry.time.milliseconds)",
                describe(place.entry), "\(place.entry.payload.count)",
                "\(place.file) \(place.offset)",
            ]
        }
        return Terminal.table(["entry", "time", "what", "bytes", "place"], rows, right: [1, 3])
    }

    /// What an entry is, without anything that was keyed in or agreed on as a secret.
    private static func describe(_ entry: Entry) -> String {
        switch entry.kind {
        case .noop: return entry.isRestore ? "restore" : "noop"
        case .configuration: return "configuration"
        case .activation:
            return (entry.isRestore ? "restore and " : "")
                + "activate level \(entry.payload.first ?? 0)"
        case .command: break
        }
        guard let command = try? Verification.Command(decoding: entry.payload) else {
            return "(unknown command)"
        }
        switch command {
        case .open(let open): return "open \(open.attempt)"
        case .callback(let callback): return "callback \(callback.attempt) \(callback.event.name)"
        case .defineFlow(let flow): return "flow \(flow.name)"
        case .repeats(let batch): return "repeats of \(batch.items.count)"
        case .tick: return "tick"
        case .settings(let settings): return "retention: \(settings)"
        case .readmit(let readmission): return "readmit node \(readmission.node)"
        case .feedOrigin: return "set the feed's origin"
        case .clock(.setBack(let lead)): return "date later entries \(lead) ms before their time"
        case .clock(.confirm(let date, _)):
            return "confirm the date \(RFC3339.string(milliseconds: date.milliseconds))"
        case .cosigner(let cosigner): return "publish the evidence keys of node \(cosigner.node)"
        case .dial(let command): return "update a dial of \(command.attempt)"
        case .erase(let erasure): return "erase \(erasure.attempts.count) attempts"
        case .unlock: return "unlock a subject"
        case .webhook(let command): return "update webhook \(command.name)"
        case .checkDigest(let mark): return "check digest of \(mark?.index.number ?? 0)"
        }
    }

    // MARK: For scripts

    private static func document(
        _ inspection: LogInspection,
        _ state: StateInspection,
        _ intake: IntakeInspection?,
        _ damage: [LogInspection.Damage]
    ) -> String {
        var json = JSONText()
        json.beginObject()
        if let identity = inspection.identity {
            json.key("identity")
            json.beginObject()
            json.member("cluster", identity.cluster)
            json.member("node", identity.node.number)
            json.member("directory", "\(identity.directory)")
            json.member("starts", identity.starts)
            json.member("formed", identity.isFormed)
            json.member("repairing", identity.repairingThrough != nil)
            json.endObject()
        }
        json.member("term", inspection.hardState.currentTerm.number)
        json.member("vote", inspection.hardState.votedFor?.number ?? 0)
        json.member("commit_index", inspection.hardState.commitIndex.number)
        json.member("last_index", inspection.lastEntry.index.number)
        json.member("last_term", inspection.lastEntry.term.number)
        json.key("segments")
        json.beginArray()
        for segment in inspection.segments {
            json.beginObject()
            json.member("file", segment.file)
            json.member("bytes", segment.bytes)
            json.member("used", segment.used)
            json.member("batches", segment.batches)
            json.member("records", segment.records)
            json.member("entries", segment.entries)
            json.member("first_index", segment.firstEntry?.index.number ?? 0)
            json.member("last_index", segment.lastEntry?.index.number ?? 0)
            json.endObject()
        }
        json.endArray()
        json.key("entries")
        json.beginArray()
        for place in inspection.places {
            json.beginObject()
            json.member("index", place.entry.index.number)
            json.member("term", place.entry.term.number)
            json.member("time", place.entry.time.milliseconds)
            json.member("what", describe(place.entry))
            json.member("bytes", place.entry.payload.count)
            json.member("file", place.file)
            json.member("offset", place.offset)
            json.endObject()
        }
        json.endArray()
        append(state, to: &json)
        if let intake { append(intake, to: &json) }
        if let tail = inspection.tornTail {
            json.key("unfinished")
            json.append(tail)
        }
        json.member("damage", damage)
        json.endObject()
        return String(bounded: json.bytes)
    }
}

/// Damage, wherever it was found, for people and for scripts.
extension JSONText {
    mutating func append(_ damage: LogInspection.Damage) {
        beginObject()
        member("file", damage.file)
        member("offset", damage.offset)
        member("what", damage.what)
        endObject()
    }

    mutating func member(_ name: String, _ damages: [LogInspection.Damage]) {
        key(name)
        beginArray()
        for damage in damages { append(damage) }
        endArray()
    }
}

extension [LogInspection.Damage] {
    /// A line each, behind an empty one if there is any.
    var lines: [String] {
        guard !isEmpty else { return [] }
        return [""]
            + map { "DAMAGE: \($0.file) at byte \($0.offset): \($0.what)".escapingControls() }
    }
}
