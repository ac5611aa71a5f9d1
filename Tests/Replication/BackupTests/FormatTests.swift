@testable import TestSupport
import Backup
import Foundation
import Journal
import Raft
import Replica
import Testing
import Verification

/// Files as an earlier version of this program wrote them: a lone node's directory of several segments, with entries of
/// all kinds of commands, and a backup of it.
@Suite("files that were written by an earlier version")
struct FormatTests {
    /// The text has a line `file NAME SIZE`, then `OFFSET HEX` for each row that is not all zeroes.
    private func disk(_ name: String) throws -> MemoryDisk {
        let path = URL(filePath: #filePath).deletingLastPathComponent()
            .appendingPathComponent("Fixtures/\(name).txt")
        var disk = MemoryDisk()
        var file = ""
        for line in try String(contentsOf: path, encoding: .utf8).split(separator: "\n") {
            let words = line.split(separator: " ")
            if words[0] == "#" { continue }
            if words[0] == "file" {
                file = String(words[1])
                try disk.perform(.create(file: file, size: try #require(Int(words[2]))))
                continue
            }
            let digits = Array(words[1])
            let bytes = try stride(from: 0, to: digits.count, by: 2).map { at in
                try #require(UInt8(String(digits[at..<at + 2]), radix: 16))
            }
            try disk.perform(
                .write(file: file, offset: try #require(Int(words[0])), bytes: bytes)
            )
        }
        return disk
    }

    private func digest(_ node: LoneNode) -> UInt64 { node.replica.machine.digest.fingerprint }

    @Test("of a data directory: give the same state, from the checkpoint and from the log alone")
    func directory() throws {
        let found = try disk("directory-2")
        var looked = found
        let inspection = try LogInspection(&looked, entries: 1...1000)
        #expect(inspection.damage.isEmpty, "\(inspection.damage)")
        let commands = try inspection.places.filter { $0.entry.kind == .command }
            .map { try Command(decoding: $0.entry.payload) }
        // All but ticks, which have no fields.
        #expect(Set(commands.map(\.kind)).sorted() == [1, 2, 3, 4, 6, 7, 8, 9])
        let whole = try LoneNode(on: found, run: 77, startsAt: 9000)
        var without = found
        without.lose("CHECKPOINT")
        let fromLog = try LoneNode(on: without, run: 77, startsAt: 9000)
        for node in [whole, fromLog] {
            #expect(digest(node) == 5_879_726_603_520_994_966)
            #expect(try node.timeline("va_3").map(\.stateAfter) == [.open, .verified])
            let damage = node.notices.contains { if case .logDamaged = $0 { true } else { false } }
            #expect(!damage)
        }
    }

    @Test("of a backup: are whole, and restored to the same state")
    func backup() throws {
        var found = try disk("backup-1")
        let inspection = try BackupInspection(&found)
        #expect(inspection.damage.isEmpty && inspection.otherFiles.isEmpty)
        #expect(inspection.manifest.madeAt == 1_700_000_000_123)
        #expect(inspection.manifest.state.prefix(8) == [212, 2, 44, 10, 243, 174, 216, 168])
        let node = try LoneNode(
            on: try restored(found),
            cluster: "new",
            node: 3,
            run: 78,
            startsAt: 9000
        ) {
            // From the floor on, a restore activates a level, which changes the digest.
            $0.release.level = FeatureLevel(FeatureLevel.floor.number - 1)
        }
        #expect(digest(node) == 5_879_726_603_520_994_966)
        #expect(try node.timeline("va_3").map(\.stateAfter) == [.open, .verified])
    }
}

extension Command {
    /// As the log names it; a directory that takes the place of another one is a kind of its own.
    fileprivate var kind: UInt8 {
        var bytes: [UInt8] = []
        encode(into: &bytes)
        return bytes[1]
    }
}
