@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("two segments that changed places")
struct ChangedPlacesTests {
    enum Kind: CaseIterable {
        case plain
        /// Now and then the last entry of a segment was replaced in the next one.
        case withReplacedEntries
        case ofOnlyTwoSegments
    }

    @Test(
        "are missed, and no others: the log goes on, and what they held is fetched again",
        arguments: Kind.allCases
    )
    func changedPlaces(in kind: Kind) throws {
        var (whole, model) = try longLog(entries: 60, truncating: kind == .withReplacedEntries)
        var copy = whole
        var segments = try LogInspection(&copy).segments.filter { $0.firstEntry != nil }
        if kind == .ofOnlyTwoSegments {
            for segment in segments[2...] { whole.lose(segment.file) }
            segments.removeSubrange(2...)
            let last = try #require(segments[1].lastEntry)
            model.entries.removeAll { $0.id > last }
        }
        let commit = min(model.hardState.commitIndex, model.last).number
        let step = kind == .ofOnlyTwoSegments ? 1 : 4
        for other in segments.indices.dropFirst() {
            for one in segments.indices.prefix(other) {
                var hurt = whole
                let files = (segments[one].file, segments[other].file)
                hurt.replace(files.0, with: try whole.contents(files.1))
                hurt.replace(files.1, with: try whole.contents(files.0))
                for index in stride(from: commit - 12, through: commit, by: step) {
                    var disk = hurt
                    let words = "\(files), checkpoint \(index)"
                    var opened = try open(&disk, after: model.checkpoint(at: index))
                    let end = opened.found.log.lastIndex
                    #expect(end >= LogIndex(index), "\(words)")
                    for at in segments.indices where at != one && at != other {
                        // The log may end with the later one; and of a segment whose last entry was replaced in one of
                        // them nothing says where it ended.
                        let last = try #require(segments[at].lastEntry)
                        let isReplaced = !model.entries.contains { $0.id == last }
                        if at > other && end < model.last
                            || isReplaced && [one, other].contains(at + 1)
                        {
                            continue
                        }
                        let lacks = opened.journal.lacks(
                            try #require(segments[at].firstEntry).index
                        )
                        #expect(!lacks, "\(segments[at].file) of \(words)")
                    }

                    var log = model
                    log.entries.removeAll { $0.index > end }
                    let next = log.write(
                        1,
                        term: 90,
                        from: end.number + 1,
                        sizes: [10],
                        commit: opened.found.log.hardState.commitIndex.number
                    )
                    opened.journal.append(next)
                    log.apply(next)
                    _ = try opened.journal.finish(on: &disk)
                    try opened.journal.refill(from: log, on: &disk)
                    var read = try opened.journal.read(1...log.last.number, on: disk)
                    #expect(ids(read) == ids(log.entries), "\(words)")
                    var again = try open(&disk, after: model.checkpoint(at: index), salt: 8)
                    let holes = again.journal.holes
                    #expect(holes.isEmpty && again.found.damage.isEmpty, "\(words)")
                    read = try again.journal.read(1...log.last.number, on: disk)
                    #expect(ids(read) == ids(log.entries), "\(words)")
                }
            }
        }
    }
}
