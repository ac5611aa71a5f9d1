internal import Replica
internal import Store
internal import Verification

extension WorldPlan {
    private func drawStory(_ options: RunOptions, _ random: inout SeededRandom) -> FaultStory? {
        guard nodes > 1 else { return nil }
        let hasDirectories = !options.without.contains(.directories)
        if random.chance(percent: 40) {
            let story: FaultStory = random.pick([
                .forming, .fullStart, .wrongSource, .nearRefusal,
            ])
            return story != .wrongSource || nodes > 3 && hasDirectories ? story : nil
        }
        // What takes worlds of one size would be too rare, drawn among all.
        if nodes > 3 { return hasDirectories && random.chance(percent: 40) ? .wrongSource : nil }
        guard nodes == 3 else { return nil }
        if random.chance(percent: 15) { return .lastLog }
        if random.chance(percent: 15) { return .longAbsence }
        return random.chance(percent: 15) ? .shortTimeout : nil
    }

    private func drawRareStory(_ random: inout SeededRandom) -> FaultStory? {
        let story: FaultStory = random.pick([
            .duplicateVotes, .hungReads, .hungLog, .divergedBackup, .lostChange, .slowCheckpoint,
        ])
        if story.nodes == nodes, random.chance(percent: 30) { return story }
        guard nodes > 2, random.chance(percent: 25) else {
            return nodes % 2 == 1 && random.chance(percent: 12) ? .wrongClocks : nil
        }
        let lasting: FaultStory = random.pick([
            .slowDisks, .thinLink, .lastingFaults, .lastingFaults, .lastingFaults,
        ])
        guard nodes == 5, lasting != .lastingFaults else { return lasting }
        return random.pick([lasting, .lostEgress, .lostRegion, .congestedVoter])
    }

    /// In a half of the runs, from a stream of its own.
    mutating func addStory(_ options: RunOptions) {
        var random = SeededRandom(seed: options.seed, stream: "stories")
        guard let story = options.scenario ?? drawStory(options, &random) ?? drawRareStory(&random)
        else { return }
        self.story = story
        switch story {
        case .forming: addForming(&random)
        case .nearRefusal: bringTogether(&random)
        case .wrongSource, .divergedBackup:
            digestInterval = 10 * WorldPlan.second
            // Other damage keeps a state from being made to diverge.
            if random.chance(percent: 50) { (faults, faultKinds) = ([], []) }
        case .fullStart: break
        case .slowCheckpoint, .slowDisks, .thinLink, .lastingFaults, .lostEgress, .lostRegion,
            .congestedVoter, .wrongClocks, .deposedLeader, .idleLeader:
            return
        case .lostChange: return spreadOut(&random)
        case .duplicateVotes:
            spreadOut(&random)
            (isOrdered, loss, duplication, reordering) = (false, 0, 300_000, 0)
        case .shortTimeout:
            // Such a timeout takes a late heartbeat for a lost leader, as its operator has asked.
            (isOrdered, loss, duplication, reordering) = (true, 0, 0, 0)
            return spreadOut(&random)
        case .longAbsence:
            let from = random.between(chaosEnds / 40, chaosEnds / 8)
            let until = chaosEnds - random.between(chaosEnds / 20, chaosEnds / 8)
            return add(.isolate, from, until - from, random.below(nodes))
        case .lastLog, .hungReads, .hungLog:
            // Nothing else has anybody start anew.
            faults = []
            faultKinds = []
        }
        let spacing = random.between(20, 90) * WorldPlan.second
        var at = random.between(2, 30) * WorldPlan.second
        while at + 20 * WorldPlan.second < chaosEnds, story != .forming {
            let node = random.below(nodes)
            let peer = (node + 1 + random.below(nodes - 1)) % nodes
            switch story {
            case .forming, .longAbsence, .shortTimeout, .lostChange, .slowCheckpoint, .slowDisks,
                .lostEgress, .lostRegion, .congestedVoter,
                .thinLink, .lastingFaults, .wrongClocks, .deposedLeader, .idleLeader:
                break
            case .duplicateVotes:
                // Two nodes on their own must not win, however often they hear each other.
                add(.split, at, 10 * WorldPlan.second, node, amount: 1 << node | 1 << peer)
            case .hungReads:
                add(.hungReads, at, 60 * WorldPlan.second, node, aimsAtLeader: true)
                at += 60 * WorldPlan.second
            case .hungLog:
                for start in [at, at + 7 * WorldPlan.second, at + 14 * WorldPlan.second] {
                    add(.hungLog, start, diskStall, node, aimsAtLeader: true)
                    add(
                        .powerCut,
                        start + diskStall / 8 * 7,
                        WorldPlan.second,
                        node,
                        aimsAtLeader: true
                    )
                }
            case .divergedBackup:
                add(.corruptState, at, WorldPlan.second, node)
                add(
                    .backup,
                    at + WorldPlan.millisecond,
                    0,
                    node,
                    amount: Int64(random.below(1 << 32))
                )
            case .fullStart:
                // Long enough for callbacks to come to it.
                let length = random.between(8, 30) * WorldPlan.second
                add(.isolate, at, length, node)
                let full = at + random.between(length / 4, length / 2)
                // What it held at the start is in the way of what comes when there is room again, and it is still alone.
                let isLong = random.chance(percent: 50)
                add(.fullDisk, full, isLong ? length : 2 * WorldPlan.second + length / 8, node)
                let stop: FaultKind = random.chance(percent: 50) ? .kill : .powerCut
                add(stop, full + random.below(WorldPlan.second), WorldPlan.second, node)
            case .wrongSource:
                add(.corruptState, at, WorldPlan.second, node, aimsAtLeader: true)
                let soon = random.below(2 * WorldPlan.second)
                if random.chance(percent: 50) {
                    add(.rebuild, at + WorldPlan.second + soon, 0, peer)
                } else {
                    add(.failRead, at + soon, 6 * WorldPlan.second, peer, amount: 30)
                }
            case .nearRefusal:
                let down = random.between(1, 300) * WorldPlan.millisecond
                add(.bitRot, at, down, near.rotten, amount: 1)
                let soon = random.below(300 * WorldPlan.millisecond)
                add(.blackout, at + soon, random.below(WorldPlan.second), node)
            case .lastLog:
                // One misses what the two others commit; then one of those has no state, and the other no whole log.
                let lost = at + random.between(6, 14) * WorldPlan.second
                add(.isolate, at + WorldPlan.second / 2, lost - at + WorldPlan.second, node)
                let third = 3 - node - peer
                // Nobody can give a state away for as long as that.
                add(.hungReads, at, lost - at, third)
                add(.rebuild, at + 100 * WorldPlan.millisecond, 0, peer)
                add(.bitRot, lost, 100 * WorldPlan.millisecond, third, amount: 1)
                at += 60 * WorldPlan.second
            }
            at += random.between(spacing / 2, 2 * spacing)
        }
    }

    /// In some worlds of three, from a stream of its own: a follower infers commits that its leader cannot count, since its
    /// words do not get through and the third node's disk hangs; then it loses some of what it had last.
    mutating func addInferredLoss(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "inferred loss")
        guard nodes == 3, infers.contains(true), random.chance(percent: 15) else { return }
        let ms = WorldPlan.millisecond
        var at = random.between(5, 20) * WorldPlan.second
        while at + 10 * WorldPlan.second < chaosEnds {
            let node = 1 + random.below(2)
            let slow = 3 - node
            let first = faults.count
            add(.hungDisk, at, 6 * WorldPlan.second, slow)
            let cut = at + random.between(50, 1000) * ms
            let rot = cut + random.between(500, 3000) * ms
            for peer in 0..<nodes where peer != node {
                add(.oneWay, cut, rot - cut + ms, node, peer)
            }
            add(.bitRot, rot, random.between(1, 200) * ms, node, amount: 1)
            for staged in first..<faults.count { faults[staged].countsFromLeader = true }
            at += random.between(8, 40) * WorldPlan.second
        }
    }

    /// Pages of the log that cannot be read any more while a node runs, in some runs, from a stream of their own.
    mutating func addLostPages(_ seed: UInt64) {
        var random = SeededRandom(seed: seed, stream: "lost pages")
        guard nodes > 2, random.chance(percent: 25) else { return }
        let spacing = random.between(10, 60) * WorldPlan.second
        var at = random.between(5, 60) * WorldPlan.second
        while at < chaosEnds {
            let aimsAtLeader = random.chance(percent: 50)
            add(.lostPage, at, 0, random.below(nodes), aimsAtLeader: aimsAtLeader)
            at += random.between(1, 2 * spacing)
        }
    }

    private mutating func add(
        _ kind: FaultKind,
        _ at: UInt64,
        _ duration: UInt64,
        _ node: Int,
        _ peer: Int = 0,
        amount: Int64 = 0,
        aimsAtLeader: Bool = false
    ) {
        if !faultKinds.contains(kind) { faultKinds.append(kind) }
        faults.append(
            Fault(
                kind: kind,
                at: at,
                duration: min(duration, chaosEnds - at),
                node: node,
                peer: peer,
                amount: amount,
                aimsAtLeader: aimsAtLeader
            )
        )
    }

    /// Words are lost, or links break, and then nothing happens for so long that whoever waits for a word waits in vain.
    private mutating func addForming(_ random: inout SeededRandom) {
        faults.removeAll { $0.at < 45 * WorldPlan.second }
        guard random.chance(percent: 30) else {
            isOrdered = false
            // Availability is checked only without loss, so the loss has to end.
            loss = 0
            earlyLoss = (perMillion: random.pick([600_000, 900_000]), until: 3 * WorldPlan.second)
            return
        }
        let span = random.between(200, 3000) * WorldPlan.millisecond
        for _ in 0..<random.between(4, 30) {
            let node = random.below(nodes)
            let peer = (node + 1 + random.below(nodes - 1)) % nodes
            add(.reset, random.below(span), 0, node, peer)
        }
    }

    /// Two nodes of those far apart are neighbours.
    ///
    /// The one that votes is nearer to the others, so that its turn comes first when a leader is lost, and the refusal of
    /// its neighbour is the first word that it hears.
    private mutating func bringTogether(_ random: inout SeededRandom) {
        if random.chance(percent: 75) {
            spreadOut(&random)
            // Whoever waits for ever is seen to, for nothing else has it start anew.
            faults = []
            faultKinds = []
            loss = 0
        }
        near.rotten = random.below(nodes)
        near.candidate = (near.rotten + 1 + random.below(nodes - 1)) % nodes
        let between = min(delays[near.rotten][near.candidate], WorldPlan.millisecond)
        for node in 0..<nodes where node != near.rotten {
            let farther = delays[near.candidate][node] + 10 * WorldPlan.millisecond
            let delay = node == near.candidate ? between : farther
            delays[near.rotten][node] = delay
            delays[node][near.rotten] = delay
        }
    }

    /// Each node is in a region of its own.
    private mutating func spreadOut(_ random: inout SeededRandom) {
        let longest = 150 * WorldPlan.millisecond
        for a in 0..<nodes {
            for b in 0..<a {
                delays[a][b] = random.between(longest / 3, longest)
                delays[b][a] = delays[a][b]
            }
        }
        setPace(slowerThan: 10 * longest)
        // One message a round trip catches up with nothing.
        maxInflightAppends = max(maxInflightAppends, 16)
        // Followers must cope with retrying before an answer can arrive.
        forwardRetry = 200 * WorldPlan.millisecond
    }

    /// Replaces the drawn timers and retention where the scenario needs its own.
    mutating func applyScenarioSettings(_ seed: UInt64) {
        switch story {
        case .shortTimeout:
            var random = SeededRandom(seed: seed, stream: "short timeout")
            let timeout = random.between(100, 200) * WorldPlan.millisecond
            (shortTimeout, heartbeat) = (timeout, timeout / 2)
            timing?.fixedElectionTimeout = .nanoseconds(Int64(timeout))
            timing?.fixedHeartbeat = .nanoseconds(Int64(heartbeat))
        case .longAbsence:
            // Some of what the node missed has expired when it returns, and some outlasts the run.
            setRetention(seconds: 260)
            segmentSize = 8 * 1024
            maxCachedBytes = 4000
        case .slowCheckpoint: setRetention(seconds: 20)
        // No state is made to diverge while retention is short.
        case .wrongSource, .divergedBackup: retentions = []
        default: break
        }
    }

    private mutating func setRetention(seconds: UInt64) {
        let settings = RetentionSettings(retentionSeconds: seconds, forgetAfterSeconds: nil)
        retentions = [RetentionSettings](repeating: settings, count: nodes)
    }

    /// What a story needs of how states are kept.
    mutating func settleStory() {
        if story == .longAbsence {
            keepsLog = true
            state.checkpointBytes = min(state.checkpointBytes, 4000)
        }
        if story == .slowCheckpoint {
            // Rare enough for an attempt to be decided and to expire between two.
            (state.checkpointBytes, state.checkpointAttempts) = (20_000, 100_000)
            state.encodedPerTurn = 1
            turnAgain = 30 * WorldPlan.millisecond
            state.merge.maxSmallRuns = 2
        }
        if story == .hungLog { state.checkpointBytes = 100 }
        if story == .nearRefusal {
            // Corruption stops a node from voting only if no checkpoint covers it.
            state.checkpointBytes = max(state.checkpointBytes, 40_000)
            state.checkpointAttempts = 100_000
        }
        guard story == .wrongSource || story == .lastLog else { return }
        // What is wrong is in a checkpoint before anybody compares it, and what is read fails; but a log that lost its end
        // is to be one that no checkpoint stands for.
        keepsLog = true
        state.checkpointBytes = story == .lastLog ? 4000 : 600
        if story == .lastLog { state.checkpointAttempts = 1000 }
        state.cacheBytes = 0
        // A record that fails to be read is given up, and the state with it, while reads still fail.
        state.retryAfter = .milliseconds(50)
    }
}
