internal import Replica
internal import Store
internal import Verification

/// All that a seed decides before the first step of a run.
///
/// Faults and attempts are drawn here, each from a stream of its own, so that leaving some out
/// (`RunOptions`) changes nothing of the others: that is how a failing run is made smaller.
package struct WorldPlan: Sendable {
    static let second: UInt64 = 1_000_000_000
    static let millisecond: UInt64 = 1_000_000

    package private(set) var nodes: Int
    /// `nil` if the members never change.
    private(set) var members: MembershipPlan?
    /// Milliseconds are virtual.
    package private(set) var chaosEnds: UInt64
    package private(set) var endsAt: UInt64

    // Network.
    /// One-way delay in nanoseconds from one node to another.
    var delays: [[UInt64]]
    private(set) var jitter: UInt64
    /// Messages come in the order they were sent, and only a broken link loses any.
    package var isOrdered: Bool
    /// Per million messages, where the network is not ordered.
    var loss: UInt64 = 0
    /// Replaces `loss` at the start of the run.
    var earlyLoss: (perMillion: UInt64, until: UInt64) = (0, 0)
    var duplication: UInt64 = 0
    var reordering: UInt64 = 0
    /// Messages pass through the wire format.
    package private(set) var isEncoded: Bool
    /// Encoded messages of which a bit is flipped, per million.
    package private(set) var corruption: UInt64 = 0
    /// A stalled link is given up after this.
    private(set) var stallLimit: UInt64

    // Nodes.
    /// Which nodes, when they lead, let their followers infer commits.
    private(set) var infers: [Bool]
    private(set) var electionTimeout: UInt64
    /// Configured in place of `electionTimeout`, by which the oracles still judge.
    var shortTimeout: UInt64?
    var heartbeat: UInt64
    private(set) var turnDelay: UInt64
    /// When a node that has more to do gets its next turn.
    var turnAgain: UInt64 = 1000
    private(set) var diskWrite: UInt64
    private(set) var diskSync: UInt64
    var segmentSize: Int
    private(set) var maxAppendBytes: Int
    var maxInflightAppends: Int
    var maxCachedBytes: Int
    private(set) var maxUncommittedBytes: Int
    private(set) var maxPendingBytes: Int
    /// A batch that takes longer makes a disk count as stalled.
    private(set) var diskStall: UInt64
    private(set) var requestHold: UInt64
    var forwardRetry: UInt64
    /// The nodes keep their logs; else a follower that was away for long needs a checkpoint.
    var keepsLog = true
    /// How long decided attempts are kept, by node; empty: as long as the run lasts.
    var retentions: [RetentionSettings] = []
    /// Attempts are forgotten altogether; then their IDs carry the time, as those do that are never run again.
    var forgets: Bool { retentions.contains { $0.forgetAfterSeconds != nil } }
    var state = ReplicaConfiguration.StateSettings()
    var digestInterval: UInt64 = 0
    /// Sealed segments and runs are read for damage once in this time.
    private(set) var scrubInterval: UInt64
    /// Wall clocks' error at the start, in milliseconds.
    private(set) var clockOffsets: [Int64]
    /// Whether leadership moves to where it is best, and timers follow the round trips.
    private(set) var placement: PlacementSettings?
    var timing: TimingSettings?

    package internal(set) var faultKinds: [FaultKind]
    package internal(set) var faults: [Fault] = []
    var story: FaultStory?
    private(set) var lasting: LastingFaultPlan?
    private(set) var regions: RegionPlan?
    private(set) var upgrade = UpgradePlan()
    private(set) var outcomes = OutcomePlan()
    private(set) var dials = DialPlan()
    private(set) var pins = PINPlan()
    private(set) var clockIncidents: [ClockIncident] = []
    private(set) var upkeep: UpkeepPlan?
    /// Of the story in which two nodes are neighbours, far from the others.
    var near = (rotten: 0, candidate: 0)
    private(set) var attempts: [AttemptPlan] = []
    /// From here on the attempts are those of the rest after the healing.
    private(set) var restAttempts = 0

    /// Posts of the rest are sent up to this time; then all that is under way has to end.
    var restEnds: UInt64 { endsAt > 30 * WorldPlan.second ? endsAt - 30 * WorldPlan.second : 0 }

    /// When nothing has been wrong for so long, requests are answered.
    var patience: UInt64 {
        let usual = 10 * WorldPlan.second + 6 * electionTimeout
        guard story == .lastLog else { return usual }
        // A rebuilding node waits ten reply times whether another can win. Reordered messages and duplicates come
        // several timeouts late, which lengthens a reply time up to its limit of 5 s.
        let isLate = reordering > 0 || duplication > 0
        let reply = isLate ? min(8 * electionTimeout, 5 * WorldPlan.second) : 0
        return usual + 10 * max(electionTimeout, reply)
    }

    package var faultCount: Int { faults.count }
    package var attemptCount: Int { attempts.count }

    package init(_ options: RunOptions) {
        let seed = options.seed
        var random = SeededRandom(seed: seed, stream: "world")
        let total = UInt64(options.minutes * 60_000) * WorldPlan.millisecond
        nodes = [1, 3, 3, 3, 3, 3, 3, 5, 5, 5][random.below(10)]
        // Of an even size in few worlds, from a stream of its own.
        var sizes = SeededRandom(seed: seed, stream: "an even number")
        if sizes.chance(percent: 3) { nodes = sizes.pick([2, 2, 4]) }
        if let wanted = options.nodes ?? options.scenario?.nodes { nodes = wanted }
        // The last part is for healing; what is left undone by then is never done.
        endsAt = total
        chaosEnds = total > 200 * WorldPlan.second ? total - 150 * WorldPlan.second : total / 4

        delays = WorldPlan.drawDelays(nodes, &random)
        jitter = random.pick([0, 50_000, 1_000_000, 10_000_000])
        isOrdered = random.chance(percent: 60)
        let unordered = [random.next(), random.next(), random.next()]
        if !isOrdered {
            loss = [0, 1000, 20_000, 100_000][Int(unordered[0] % 4)]
            duplication = [0, 5000, 200_000][Int(unordered[1] % 3)]
            reordering = [0, 10_000, 200_000][Int(unordered[2] % 3)]
        }
        isEncoded = random.chance(percent: 50)
        let corrupt = random.next()
        if isEncoded { corruption = [0, 0, 50, 500][Int(corrupt % 4)] }
        stallLimit = random.between(800, 6000) * WorldPlan.millisecond

        var longest: UInt64 = 0
        for row in delays { longest = max(longest, row.max() ?? 0) }
        electionTimeout = max(
            random.between(150, 1500) * WorldPlan.millisecond,
            longest * 10
        )
        heartbeat = max(electionTimeout / random.between(4, 12), 10 * WorldPlan.millisecond)
        turnDelay = random.pick([1000, 20_000, 200_000, 2_000_000])
        diskWrite = random.between(5_000, 60_000)
        diskSync = random.pick([80_000, 400_000, 2_000_000, 10_000_000])
        segmentSize = random.pick([8 * 1024, 32 * 1024, 128 * 1024, 512 * 1024])
        maxAppendBytes = random.pick([200, 2000, 256 * 1024])
        // Where messages overtake each other only the first of those sent ahead fits: an entry a message would be one a
        // round trip.
        if !isOrdered, jitter > 0 { maxAppendBytes = max(maxAppendBytes, 2000) }
        maxInflightAppends = random.pick([1, 4, 64])
        maxCachedBytes = random.pick([0, 4000, 64 * 1024, 16 * 1024 * 1024])
        // In bounds that the network can carry away, as a configuration would be.
        maxUncommittedBytes = random.pick([8 * 1024, 8 * 1024, 64 * 1024, 16 * 1024 * 1024])
        if maxAppendBytes < 4096 { maxUncommittedBytes = 8 * 1024 }
        maxPendingBytes = 4 * maxUncommittedBytes
        diskStall = max(WorldPlan.second, 2 * electionTimeout)
        if maxAppendBytes < 1024 { maxInflightAppends = 64 }
        requestHold = random.between(2, 12) * WorldPlan.second
        // Shorter than an answer from far away takes, too.
        let longestRetry: UInt64 = random.chance(percent: 50) ? 400 : 2000
        forwardRetry = random.between(200, longestRetry) * WorldPlan.millisecond
        let skew = random.pick([0, 50, 2000, 120_000])
        clockOffsets = []
        for _ in 0..<nodes { clockOffsets.append(Int64(random.between(0, 2 * skew) - skew)) }

        var inference = SeededRandom(seed: options.seed, stream: "inference")
        // Nodes may be configured differently; the leader's word counts.
        let share: UInt64 = inference.pick([100, 100, 50, 0])
        infers = (0..<nodes).map { _ in inference.chance(percent: share) }

        var scrubbing = SeededRandom(seed: seed, stream: "scrubbing")
        scrubInterval = scrubbing.pick([5, 20, 60]) * WorldPlan.second

        faultKinds = []
        faults = WorldPlan.drawFaults(
            options,
            nodes: nodes,
            until: chaosEnds,
            kinds: &faultKinds
        )
        addDirectoryFaults(options)
        addRunFaults(seed)
        addStory(options)
        // The scenario may have made the network unordered.
        if !isOrdered, jitter > 0 { maxAppendBytes = max(maxAppendBytes, 2000) }
        addInferredLoss(seed)
        addBackups(seed)
        addLogFaults(seed)
        addHungReads(seed)
        addLostPages(seed)
        drawPlacement(options)
        drawRetention(seed)
        applyScenarioSettings(seed)
        drawWrongClock(seed)
        drawPace(seed)
        let hasOperators = story == nil || story == .lostChange
        upgrade = UpgradePlan(seed: seed, nodes: nodes, until: chaosEnds, mayRestart: hasOperators)
        if hasOperators, !faults.contains(where: \.countsFromLeader) {
            members = MembershipPlan(seed: seed, nodes: nodes)
        }
        let hasReasons = upgrade.first == .current
        attempts = WorkloadPlan.draw(
            options,
            nodes: nodes,
            until: chaosEnds,
            hasTime: forgets,
            hasReasons: hasReasons
        )
        drawStateSettings(options.seed)
        lasting = LastingFaultPlan(story, seed: seed, nodes: nodes)
        if lasting != nil { useProductionSettings() }
        if story == .wrongClocks {
            useProductionSettings()
            clockOffsets = clockOffsets.map { _ in 0 }
            retentions = clockOffsets.map { _ in ClockIncident.retention }
            clockIncidents = ClockIncident.draw(seed: seed, nodes: nodes, until: chaosEnds)
        }
        if let reads = LeaderReadPlan(story, attempts: attempts, nodes: nodes, until: chaosEnds) {
            useProductionSettings()
            (faults, faultKinds, attempts) = (reads.transfers, [.transfer], reads.attempts)
            requestHold = 3 * WorldPlan.second
        }
        regions = RegionPlan(story, seed: seed, nodes: nodes)
        // A leap of log time would expire dials that must ring.
        if let regions { (delays, clockOffsets) = (regions.delays, clockOffsets.map { _ in 0 }) }
        restAttempts = attempts.count
        attempts += WorkloadPlan.drawRest(
            options,
            nodes: nodes,
            from: chaosEnds,
            until: endsAt,
            first: restAttempts,
            hasTime: forgets,
            hasReasons: hasReasons
        )
        let outcomes = OutcomePlan(seed: seed, nodes: nodes)
        outcomes.shareSubjects(of: &attempts)
        self.outcomes = outcomes
        // Some come after the healing has begun.
        let end = min(chaosEnds + chaosEnds / 8, restEnds)
        dials = DialPlan(seed: seed, others: attempts.count, until: end, hasTime: forgets)
        if regions != nil {
            dials = DialPlan(steadyAfter: attempts.count, until: chaosEnds)
            self.outcomes.useReliableReceivers()
        }
        let others = attempts.count + dials.attempts.count
        pins = PINPlan(seed: seed, others: others, until: end, hasTime: forgets)
        // Its segments of a few seconds would add syncs to nearly every write.
        if !options.without.contains(.upkeep), lasting == nil, story != .wrongClocks {
            upkeep = UpkeepPlan(
                seed: seed,
                others: others + pins.attempts.count,
                until: chaosEnds - chaosEnds / 16,
                hasTime: forgets,
                needsWholeLog: story != nil || faultKinds.contains(.corruptState)
            )
        }
        if let upkeep {
            self.outcomes.limits.upkeepSeconds = upkeep.upkeepSeconds
            state.merge.erasureSeconds = upkeep.erasureSeconds
        }
        if options.without.contains(.dials) || story == .idleLeader { dials = DialPlan() }
        if options.without.contains(.pins) || story == .idleLeader { pins = PINPlan() }
        applyExclusions(options)
    }

    /// The bound on progress is for a server's default timers and TCP, without other faults.
    private mutating func useProductionSettings() {
        (faults, faultKinds, retentions) = ([], [], [])
        (isOrdered, loss, duplication, reordering, corruption) = (true, 0, 0, 0, 0)
        (electionTimeout, heartbeat) = (WorldPlan.second, 100 * WorldPlan.millisecond)
        (timing, placement) = (TimingSettings(), PlacementSettings())
        (diskStall, forwardRetry) = (2 * WorldPlan.second, WorldPlan.second)
        // Longer than a commit takes on the slowest disks.
        requestHold = 31 * WorldPlan.second
        // Backlogs are small here, and must still take several appends.
        (maxAppendBytes, maxInflightAppends) = (32 << 10, 64)
        (maxUncommittedBytes, maxPendingBytes, segmentSize) = (16 << 20, 64 << 20, 512 << 10)
        (state.checkpointBytes, state.checkpointAttempts) = (40_000, 100_000)
        keepsLog = true
        upgrade = UpgradePlan()
    }

    /// From a stream of its own, so that what else a seed draws stays as it is.
    ///
    /// Mostly so small that checkpoints, evictions and loads happen all the time.
    private mutating func drawStateSettings(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "state")
        state.checkpointBytes = random.pick([600, 4000, 40_000, 1 << 26])
        state.checkpointAttempts = random.pick([3, 30, 100_000])
        state.encodedPerTurn = random.pick([1, 2000, 65_536])
        state.settledPerTurn = random.pick([1, 20, 2000])
        state.cacheBytes = random.pick([0, 0, 5000, 1 << 27])
        state.maxLoads = random.pick([1, 8, 512])
        state.retryAfter = .milliseconds(Int64(random.between(50, 3000)))
        state.pieceSize = random.pick([512, 4096, 1 << 20])
        state.hashBits = random.pick([64, 64, 3])
        // Whoever looks at a backup goes by the hash that all nodes have.
        if faultKinds.contains(.backup) { state.hashBits = 64 }
        // A checkpoint overtakes the log only where one is made all the time.
        if faultKinds.contains(.hungLog) { state.checkpointBytes = 600 }
        // Records are read again only where they leave the memory.
        if faultKinds.contains(.hungReads) {
            state.checkpointAttempts = 3
            state.cacheBytes = 0
        }
        state.merge.maxBytes = random.pick([4000, 100_000, 1 << 28])
        state.merge.maxSmallRuns = random.pick([2, 5, 16])
        state.merge.minDeadBytes = random.pick([100, 10_000])
        keepsLog = random.chance(percent: 60)
        var slices = SeededRandom(seed: seed, stream: "slices")
        state.checkpointsReplayed = slices.pick([1, .max, .max, .max])
        state.deadlinesPerTurn = slices.pick([1, 1, 3, 1000])
        state.quarantinedAttempts = slices.pick([30, 500_000, 500_000])
        state.checkpointRewrittenBytes = slices.pick([1, 5000, 1 << 25, 1 << 25])
        state.index = IndexPolicy(seed: seed)
        settleStory()
    }

    /// In some runs decided attempts are kept for so short that their time is over before the run is, from a stream of
    /// its own.
    private mutating func drawRetention(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "retention")
        guard random.chance(percent: 40) else { return }
        // Nodes may be configured differently, and then each leader has its own way.
        let isSame = random.chance(percent: 70)
        let forgets = random.chance(percent: 50)
        let kept: UInt64 = random.pick([20, 60, 150, 300])
        let forgotten: UInt64 = random.pick([0, 30, 120])
        for node in 0..<nodes {
            let factor: UInt64 = isSame || node == 0 ? 1 : random.between(1, 3)
            let seconds = kept * factor
            let least = max(seconds, WorldPlan.forgetsAfterLeast)
            retentions.append(
                RetentionSettings(
                    retentionSeconds: seconds,
                    forgetAfterSeconds: forgets ? least + forgotten : nil
                )
            )
        }
    }

    /// In some runs with retention, from a stream of its own, a node that has more to do takes its time: then time passes
    /// while a checkpoint is made, one attempt a turn perhaps.
    private mutating func drawPace(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "pace")
        if !retentions.isEmpty, random.chance(percent: 50) {
            turnAgain = 3 * WorldPlan.millisecond
        }
    }

    /// In some runs one clock is wrong by as much as a clock that was never set, from a stream of its own.
    private mutating func drawWrongClock(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "wrong clock")
        guard nodes > 2, random.chance(percent: 25) else { return }
        let error = Int64(random.pick([3600, 86_400, 400 * 86_400])) * 1000
        clockOffsets[random.below(nodes)] = random.chance(percent: 70) ? error : -error
    }

    /// An ID is too old for an attempt that waits so long to be opened, in seconds.
    static let forgetsAfterLeast: UInt64 = 60

    /// The nodes are farther apart than was drawn at first.
    mutating func setPace(slowerThan least: UInt64) {
        guard electionTimeout < least else { return }
        electionTimeout = least
        heartbeat = electionTimeout / 8
        diskStall = max(WorldPlan.second, 2 * electionTimeout)
    }

    /// In a half of the runs each, from a stream of its own.
    private mutating func drawPlacement(_ options: RunOptions) {
        var random = SeededRandom(seed: options.seed, stream: "placement")
        if random.chance(percent: 50) {
            var settings = PlacementSettings()
            settings.stableFor = .seconds(Int(random.between(2, 10)))
            settings.firstBackoff = .seconds(Int(random.between(2, 10)))
            settings.longestBackoff = .seconds(20)
            placement = settings
        }
        // By what is configured, a refusal from close by is no hurry.
        if random.chance(percent: 50) || story == .nearRefusal {
            var settings = TimingSettings()
            // No less than other worlds have: what is judged by the time-out is judged by the plan's.
            settings.least = .milliseconds(Int(random.between(150, 400)))
            timing = settings
        }
    }

    private mutating func applyExclusions(_ options: RunOptions) {
        if options.without.contains(.loss) { (loss, earlyLoss) = (0, (0, 0)) }
        if options.without.contains(.duplication) { duplication = 0 }
        if options.without.contains(.reordering) { reordering = 0 }
        if options.without.contains(.corruption) { corruption = 0 }
        if options.without.contains(.jitter) { jitter = 0 }
        if options.without.contains(.skew) { clockOffsets = clockOffsets.map { _ in 0 } }
        let isWithoutDirectories = options.without.contains(.directories)
        // Dropped, not removed: the others keep their numbers.
        for index in faults.indices
        where options.droppedFaults.contains(index)
            || isWithoutDirectories && faults[index].kind.isOfDirectories
        {
            faults[index].duration = 0
            faults[index].at = .max
        }
        for index in attempts.indices where options.droppedAttempts.contains(index) {
            attempts[index].posts = []
        }
    }

    /// One-way delays: one machine, one region, or regions far apart.
    private static func drawDelays(_ nodes: Int, _ random: inout SeededRandom) -> [[UInt64]] {
        var delays = [[UInt64]](repeating: [UInt64](repeating: 0, count: nodes), count: nodes)
        let ranges: [(UInt64, UInt64)] = [(20, 100), (200, 2000), (10_000, 110_000)]
        let (low, high) = random.pick(ranges)
        for a in 0..<nodes {
            for b in 0..<a {
                let delay = random.between(low, high) * 1000
                delays[a][b] = delay
                // Routes are not always symmetric.
                delays[b][a] = random.chance(percent: 80) ? delay : delay + delay / 2
            }
        }
        return delays
    }
}
