package import Journal

/// Verifies the index files of a directory without changing anything.
package struct IndexInspection: Sendable {
    /// The first corrupt place of each file.
    package private(set) var damage: [LogInspection.Damage] = []
    /// The newest file if it has no trailer: a node is writing it, or was when it stopped.
    package private(set) var unfinished: String?

    /// `names` are the directory's files, in order.
    package init(_ names: [String], on disk: inout some Disk) {
        let names = names.filter { IndexName.number(of: $0) != nil }
        for name in names {
            do throws(JournalError) {
                if name == names.last, (try? IndexFile.trailer(of: name, on: &disk)) == nil {
                    unfinished = name
                    continue
                }
                let file = try IndexFile(name, on: &disk)
                var page = 0
                while let read = file.read(from: page, atMost: 256) {
                    let bytes = try disk.readPatiently(name, at: read.offset, count: read.count)
                    try file.forEachEntry(in: bytes, of: read) { _ in }
                    page += read.count / file.pageSize
                }
            } catch {
                // A running node may have replaced it.
                guard case .damaged(_, let offset, let what) = error,
                    (try? disk.size(of: name)) != nil
                else { continue }
                let remedy =
                    "no data is lost: stop the node and remove this file, and the next start rebuilds it"
                damage.append(
                    LogInspection.Damage(file: name, offset: offset, what: "\(what); \(remedy)")
                )
            }
        }
    }
}
