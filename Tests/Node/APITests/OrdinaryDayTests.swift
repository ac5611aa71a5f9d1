import FoundationEssentials
import Testing

/// Seeds that have found a bug.
private let pinnedSeeds: [UInt64] = [21, 13_500_764]

/// `DAY_SEED` and `DAY_RUNS` select other seeds.
private func seeds() -> [UInt64] {
    let environment = ProcessInfo.processInfo.environment
    let chosen = environment["DAY_SEED"].flatMap { UInt64($0) }
    let first = chosen ?? 1
    let runs = environment["DAY_RUNS"].flatMap { UInt64($0) } ?? 8
    return Array(first..<first + runs) + (chosen == nil ? pinnedSeeds : [])
}

@Suite("an ordinary day breaks nothing", .serialized)
struct OrdinaryDayTests {
    @Test("whole nodes keep their promises to people, backends and operators", arguments: seeds())
    func day(seed: UInt64) throws {
        let day = try Day(seed: seed)
        try day.play()
        guard !day.violations.isEmpty else { return }
        let lines = day.violations + ["Replay with DAY_SEED=\(seed) DAY_RUNS=1."] + day.events
        Issue.record("\(lines.joined(separator: "\n"))")
    }
}
