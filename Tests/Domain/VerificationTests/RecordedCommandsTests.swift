import Digest
import FoundationEssentials
import Testing
import Verification

/// The logs that the explorer committed at one level, which replay without any code that reads or renders a request.
///
/// The file has three kinds of line:
/// - `command BASE64` adds an encoded command to a table.
/// - `scenario HASH NAME` begins a scenario. `HASH` is the sum of its logs' final state hashes.
/// - `KEPT ENTRY…` is a log: the first `KEPT` entries of the one before it, and then these. An entry is a command's
///   place in the table, with `+SECONDS` if time has passed.
private struct Recording {
    struct Entry {
        let command: Command
        let time: LogTime
    }

    struct Scenario {
        let name: String
        let hash: UInt64
        var logs: [[Entry]] = []
    }

    static let start = LogTime(milliseconds: 1_000_000)

    private(set) var scenarios: [Scenario] = []
    private var commands: [Command] = []

    init(level: FeatureLevel) throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "Fixtures/level-\(level)-commands.txt")
        let lines = try Data(contentsOf: file).split(separator: UInt8(ascii: "\n"))
        for line in lines.dropFirst() {
            let words = String(decoding: line, as: UTF8.self).split(separator: " ")
            switch words[0] {
            case "command":
                commands.append(try Command(decoding: try #require(Base64.decode(words[1]))))
            case "scenario":
                let hash = try #require(UInt64(words[1], radix: 16))
                scenarios.append(Scenario(name: words[2...].joined(separator: " "), hash: hash))
            default: try addLog(words)
            }
        }
    }

    private mutating func addLog(_ words: [Substring]) throws {
        let kept = try #require(Int(words[0]))
        var log = Array(scenarios.last?.logs.last?.prefix(kept) ?? [])
        for word in words.dropFirst() {
            let numbers = word.split(separator: "+").compactMap { UInt32($0) }
            let time = (log.last?.time ?? Self.start).advanced(
                bySeconds: numbers.dropFirst().first ?? 0
            )
            log.append(Entry(command: commands[Int(numbers[0])], time: time))
        }
        scenarios[scenarios.count - 1].logs.append(log)
    }
}

/// Old logs make the feed's leaves and the hashes that replicas compare, so they must replay exactly for ever.
///
/// The hashes were taken from an explorer that gave those of the releases, as `PinnedBehaviorTests` has them.
@Suite("the commands of older levels keep their effects")
struct RecordedCommandsTests {
    @Test("every recorded log replays to its state hash", arguments: (2...9).map(FeatureLevel.init))
    func replay(level: FeatureLevel) throws {
        let scenarios = try Recording(level: level).scenarios
        #expect(scenarios.count >= 8)
        for scenario in scenarios {
            let sum = scenario.logs.reduce(0) { $0 &+ stateHash(after: $1, at: level) }
            #expect(sum == scenario.hash, "\(scenario.name)")
        }
    }

    private func stateHash(after log: [Recording.Entry], at level: FeatureLevel) -> UInt64 {
        var machine = StateMachine()
        machine.activate(level, at: EntryIndex(1), time: Recording.start)
        for (index, entry) in zip(UInt64(2)..., log) {
            _ = machine.apply(entry.command, at: EntryIndex(index), time: entry.time)
        }
        return machine.digest.fingerprint
    }
}
