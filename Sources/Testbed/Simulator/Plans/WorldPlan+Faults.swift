/// Faults that are drawn independently of any scenario.
extension WorldPlan {
    /// What happens to directories and states, in some runs.
    mutating func addDirectoryFaults(_ options: RunOptions) {
        var random = SeededRandom(seed: options.seed, stream: "directories")
        digestInterval = random.pick([500, 2000, 10_000]) * WorldPlan.millisecond
        guard random.chance(percent: 40) else { return }
        let kinds = FaultKind.allCases.filter {
            $0.isOfDirectories && random.chance(percent: 60)
        }
        guard !kinds.isEmpty else { return }
        faultKinds += kinds
        let spacing = random.between(10, 60) * WorldPlan.second
        var at = random.between(1, 20) * WorldPlan.second
        while at < chaosEnds {
            let kind = random.pick(kinds)
            faults.append(kind.draw(at: at, nodes: nodes, longest: chaosEnds - at, &random))
            at += random.between(1, 2 * spacing)
        }
    }

    /// Bits that flip in runs of the state, in some runs of the world, from a stream of their own.
    mutating func addRunFaults(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "runs")
        guard random.chance(percent: 40) else { return }
        faultKinds.append(.rotRun)
        let spacing = random.between(5, 40) * WorldPlan.second
        var at = random.between(5, 60) * WorldPlan.second
        while at < chaosEnds {
            faults.append(
                FaultKind.rotRun.draw(at: at, nodes: nodes, longest: chaosEnds - at, &random)
            )
            at += random.between(1, 2 * spacing)
        }
    }

    /// Backups that operators take, in some runs, from a stream of their own; and from another one those that are taken
    /// just when a state became another one.
    mutating func addBackups(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "backups")
        guard random.chance(percent: 35) else { return }
        faultKinds.append(.backup)
        let spacing = random.between(30, 120) * WorldPlan.second
        var at = random.between(5, 60) * WorldPlan.second
        while at < chaosEnds {
            addBackup(at, &random)
            at += random.between(1, 2 * spacing)
        }
        var other = SeededRandom(seed: seed, stream: "backups of what is wrong")
        for fault in faults where fault.kind == .corruptState && fault.at < chaosEnds {
            addBackup(fault.at + other.below(2 * WorldPlan.second), &other)
        }
    }

    private mutating func addBackup(_ at: UInt64, _ random: inout SeededRandom) {
        faults.append(
            Fault(
                kind: .backup,
                at: at,
                duration: 0,
                node: random.below(nodes),
                peer: 0,
                amount: Int64(random.below(1 << 32)),
                aimsAtLeader: random.chance(percent: 30)
            )
        )
    }

    /// A leader whose log lags, so that the others commit without it, and that loses its power just then; in some runs,
    /// from a stream of their own.
    mutating func addLogFaults(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "log")
        guard nodes > 1, random.chance(percent: 20) else { return }
        faultKinds.append(.hungLog)
        if !faultKinds.contains(.powerCut) { faultKinds.append(.powerCut) }
        let spacing = random.between(10, 60) * WorldPlan.second
        var at = random.between(2, 30) * WorldPlan.second
        while at + 10 * WorldPlan.second < chaosEnds {
            var length = random.between(100, 1500) * WorldPlan.millisecond
            // So long that whoever leads has to notice.
            if random.chance(percent: 25) { length *= 10 }
            var fault = Fault(
                kind: .hungLog,
                at: at,
                duration: min(length, chaosEnds - at),
                node: random.below(nodes),
                peer: 0,
                amount: 0,
                aimsAtLeader: true
            )
            faults.append(fault)
            fault.kind = .powerCut
            // Before it has noticed, in any case.
            let soon = min(length, 1500 * WorldPlan.millisecond)
            fault.at += random.between(soon / 4, soon)
            fault.duration = random.between(1, 5) * WorldPlan.second
            if random.chance(percent: 60) { faults.append(fault) }
            at += random.between(spacing / 2, 2 * spacing)
        }
    }

    /// A disk that takes what is written, and gives nothing back for a while; in some runs, from a stream of their own.
    mutating func addHungReads(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "reads")
        guard nodes > 1, random.chance(percent: 12) else { return }
        faultKinds.append(.hungReads)
        let spacing = random.between(20, 90) * WorldPlan.second
        var at = random.between(5, 60) * WorldPlan.second
        while at + 10 * WorldPlan.second < chaosEnds {
            let length = random.between(1, random.pick([4, 15, 60])) * WorldPlan.second
            faults.append(
                Fault(
                    kind: .hungReads,
                    at: at,
                    duration: min(length, chaosEnds - at),
                    node: random.below(nodes),
                    peer: 0,
                    amount: 0,
                    aimsAtLeader: random.chance(percent: 70)
                )
            )
            at += length + random.between(spacing / 2, 2 * spacing)
        }
    }

    static func drawFaults(
        _ options: RunOptions,
        nodes: Int,
        until end: UInt64,
        kinds: inout [FaultKind]
    ) -> [Fault] {
        var random = SeededRandom(seed: options.seed, stream: "faults")
        // Swarm testing: few kinds at once go deeper than all at once.
        let share = random.pick([10, 25, 50, 90])
        let general = FaultKind.allCases.filter(\.isGeneral)
        for kind in general where random.chance(percent: UInt64(share)) { kinds.append(kind) }
        let calm = random.chance(percent: 3)
        if kinds.isEmpty { kinds = [random.pick(general)] }
        if calm { return [] }
        let spacing = random.pick([1500, 4000, 10_000, 30_000]) * Int(millisecond)
        var faults: [Fault] = []
        var at = random.between(0, second * 5)
        while at < end {
            let kind = random.pick(kinds)
            let fault = kind.draw(at: at, nodes: nodes, longest: end - at, &random)
            faults.append(fault)
            at += random.between(1, 2 * UInt64(spacing))
            // Now and then two things at once.
            if random.chance(percent: 15) { at = fault.at + random.below(100 * millisecond) }
        }
        return faults
    }
}
