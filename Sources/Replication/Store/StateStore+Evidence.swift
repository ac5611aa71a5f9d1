package import Journal
package import Raft

/// The state of a replica that differed from the others, as it was found.
///
/// It is a checkpoint of its own that no start goes by. As long as it is there its runs are, too, also when the
/// replica's state has been built anew; there is one at most, the newest.
struct KeptState: Sendable {
    /// `nil` if its checkpoint cannot be read.
    let entry: EntryID?
    /// Numbers from here on are no run's of it.
    let nextRun: UInt64
    let files: Set<String>

    init(_ manifest: Manifest) {
        entry = manifest.entry
        nextRun = manifest.nextRun
        files = Set(manifest.runs.map(\.file))
    }

    /// One whose checkpoint cannot be read, which a later start may: it has all runs that can be its own.
    ///
    /// Those are none behind the newest that was set aside, so that they do not become more with each start.
    private init(among names: [String]) {
        let aside: [UInt64] = names.compactMap { RunName.keptRun($0) }.compactMap {
            RunName.sequence($0)
        }
        let others: [UInt64] = names.compactMap { RunName.sequence($0) }
        let last: UInt64 = aside.max() ?? others.max() ?? 0
        let runs: [UInt64] = aside + others.filter { $0 <= last }
        entry = nil
        nextRun = last &+ 1
        files = Set(runs.map { RunName.file($0) })
    }

    /// - Returns: `nil` if there is none.
    init?(on disk: inout some Disk) throws(JournalError) {
        let names: [String]
        do { names = try disk.list() } catch { throw .disk(error) }
        guard names.contains(RunName.keptManifest) else { return nil }
        var manifest: Manifest?
        do throws(JournalError) {
            manifest = try Manifest.read(RunName.keptManifest, on: &disk).manifest
        } catch {
            // No start fails for what is only to be looked at.
            if case .disk = error { throw error }
        }
        if let manifest {
            self.init(manifest)
        } else {
            let fetched = try FetchFile.files(on: &disk)
            self.init(among: names.filter { !fetched.contains($0) })
        }
    }
}

extension RunName {
    private static let kept = "damaged-"
    /// The checkpoint of a state that differed.
    package static let keptManifest = kept + "state-CHECKPOINT"

    /// The name that a run of such a state has once no other checkpoint names it.
    package static func kept(_ run: String) -> String { kept + run }

    /// The run that had this name before.
    static func keptRun(_ name: String) -> String? {
        guard name.hasPrefix(kept) else { return nil }
        let run = String(name.dropFirst(kept.count))
        return sequence(run) == nil ? nil : run
    }
}

extension StateStore {
    /// The entry that the kept state of a replica that differed stands for.
    package var keptEntry: EntryID? { kept?.entry }

    /// What a start does with a file: what no checkpoint needs goes.
    static func cleanUp(
        _ name: String,
        _ needed: Set<String>,
        _ kept: KeptState?
    ) -> DiskOperation? {
        if RunName.isTemporary(name) { return .remove(file: name) }
        if let run = RunName.keptRun(name) {
            return kept?.files.contains(run) == true ? nil : .remove(file: name)
        }
        guard RunName.sequence(name) != nil, !needed.contains(name) else { return nil }
        return disposal(of: name, kept)
    }

    /// How a file goes that the newest checkpoint does not need.
    static func disposal(of file: String, _ kept: KeptState?) -> DiskOperation {
        guard let kept, kept.files.contains(file) else { return .remove(file: file) }
        return .rename(from: file, to: RunName.kept(file))
    }

    /// The state that differed is durable.
    ///
    /// No record lies there for the state machine, whose newest checkpoint is the one before.
    mutating func keep(_ job: Job) -> Progress {
        if job.writer != nil { held[job.handle] = nil }
        kept = KeptState(job.manifest)
        return .kept(job.manifest.entry)
    }
}

/// The files of a data directory as if the state that differed were its state.
package struct KeptStateView<Base: Disk>: Disk {
    private var base: Base
    /// Where each file lies that it consists of.
    private var places: [String: String]
    /// The entry that it stands for; `nil` if its checkpoint cannot be read.
    package let entry: EntryID?

    /// - Returns: `nil` if the directory keeps no such state.
    package init?(of disk: Base) throws(JournalError) {
        var disk = disk
        let names: Set<String>
        do { names = Set(try disk.list()) } catch { throw .disk(error) }
        guard names.contains(RunName.keptManifest) else { return nil }
        let kept = try KeptState(on: &disk)
        entry = kept?.entry
        places = [RunName.manifest: RunName.keptManifest]
        // Runs that the present state has as well are under their own names.
        for file in kept?.files ?? [] {
            places[file] = [RunName.kept(file), file].first { names.contains($0) }
        }
        base = disk
    }

    package func list() -> [String] { places.keys.sorted() }

    package mutating func size(of file: String) throws(DiskError) -> Int {
        try base.size(of: places[file] ?? file)
    }

    package mutating func read(
        _ file: String,
        at offset: Int,
        count: Int
    ) throws(DiskError) -> [UInt8] {
        try base.read(places[file] ?? file, at: offset, count: count)
    }

    /// What is kept as evidence stays as it is: EROFS.
    package mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        throw DiskError(operation: "change what is kept as evidence", code: 30)
    }
}
