/// Runs every sequence of events of a scenario up to a length, shortest first, and merges equal states.
package struct Exploration: Sendable {
    package struct Violation: Sendable, CustomStringConvertible {
        package var rule: Rule
        /// A shortest sequence that breaks it.
        package var events: [String]

        package var description: String {
            ([rule.rawValue + ":"] + events.enumerated().map { "  \($0 + 1). \($1)" }).joined(
                separator: "\n"
            )
        }
    }

    /// At most one for each rule.
    package private(set) var violations: [Violation] = []
    /// Distinct states that sequences were continued from.
    package private(set) var states = 1
    package private(set) var sequences = 0
    /// Covers every response and state digest, and is the same in every process.
    package private(set) var hash: UInt64 = 0

    /// The honest person takes most of the time, and is no part of the hash.
    package init(_ scenario: Scenario, depth: Int, playsHonestPerson: Bool = true) {
        var seen: Set<Int> = []
        var played: Set<Int> = []
        var frontier = [World(scenario)]
        for remaining in (0..<max(depth - frontier[0].events.count, 0)).reversed() {
            var next: [World] = []
            while let world = frontier.popLast() {
                for event in world.possibleEvents {
                    var after = world
                    sequences += 1
                    let isLast = event.isLast || remaining == 0
                    var broken = after.run(event, isFinal: isLast && !playsHonestPerson)
                    if playsHonestPerson, played.insert(after.fingerprint).inserted {
                        broken += after.playHonestPerson()
                    }
                    note(broken, in: after)
                    hash.fold(after.hash)
                    guard !isLast, seen.insert(after.fingerprint).inserted else { continue }
                    states += 1
                    if playsHonestPerson {
                        note(after.playImpatientPerson() + after.playWebForm(), in: after)
                    }
                    next.append(after)
                }
            }
            frontier = next
        }
    }

    private mutating func note(_ broken: [Rule], in world: World) {
        for rule in broken where !violations.contains(where: { $0.rule == rule }) {
            violations.append(Violation(rule: rule, events: world.events.map(\.description)))
        }
    }
}

extension UInt64 {
    mutating func fold(_ value: UInt64) { self = (self &* 0x100_0000_01B3) ^ value }
}
