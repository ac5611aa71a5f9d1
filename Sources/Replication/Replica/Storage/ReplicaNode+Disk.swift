package import Journal
package import Raft

/// Whether a node's disk has room for more of the log.
package enum DiskRoom: UInt8, Hashable, Sendable, CaseIterable {
    /// Segments can be made.
    case enough = 0
    /// No further segment can be made: what the last one still holds is the reserve.
    case reserve = 1
    /// The reserve is used up.
    case none = 2
}

/// What a node knows of its own disk's progress, by the time that its batches take.
struct DiskWatch {
    var syncs = SyncMeter()
    /// When the batch under way was handed out.
    private(set) var batchSince: Instant?
    /// The batch under way has taken longer than it may.
    private(set) var isWriteStalled = false
    /// The entry behind which nothing is applied, since a record that the next one needs is being read; and since when.
    private var blocked: (entry: LogIndex, since: Instant)?
    /// That has taken longer than it may.
    private var isReadStalled = false
    @inline(__always)
    var isStalled: Bool { isWriteStalled || isReadStalled }
    /// When a file is tried to be made again for which there was no room.
    private var triesAgainAt = Instant.distantFuture
    /// A leader with a stalled disk has asked another to take over.
    var hasAskedSuccessor = false
    /// A leader that could stay does not ask for a successor before.
    var asksSuccessorAt = Instant(nanoseconds: 0)

    mutating func begun(at now: Instant) { batchSince = now }

    /// The batch is done, or was not begun for lack of room.
    ///
    /// - Returns: how long the disk had stalled, in nanoseconds; nil if it had not.
    mutating func ended(at now: Instant) -> UInt64? {
        defer {
            batchSince = nil
            isWriteStalled = false
            hasAskedSuccessor = false
        }
        guard isWriteStalled, let since = batchSince else { return nil }
        return now.nanoseconds(since: since)
    }

    /// - Returns: whether the disk counts as stalled from now on.
    mutating func notices(stallAfter limit: Duration, at now: Instant) -> Bool {
        guard !isWriteStalled, let since = batchSince, since.advanced(by: limit) <= now else {
            return false
        }
        isWriteStalled = true
        return true
    }

    /// Notes what applying waits for: the disk may take writes, and yet not give a record back.
    ///
    /// `entry` is the newest applied one; `nil` if nothing waits for a record.
    ///
    /// - Returns: whether reads count as stalled from now on; or how long they had, in nanoseconds, if that is over.
    mutating func waits(
        behind entry: LogIndex?,
        stallAfter limit: Duration,
        at now: Instant
    ) -> ReadChange? {
        guard let entry, blocked?.entry ?? entry == entry else {
            let over = isReadStalled ? blocked.map { now.nanoseconds(since: $0.since) } : nil
            blocked = entry.map { ($0, now) }
            isReadStalled = false
            return over.map { .getsOn(after: $0) }
        }
        let since = blocked?.since ?? now
        blocked = (entry, since)
        guard !isReadStalled, since.advanced(by: limit) <= now else { return nil }
        isReadStalled = true
        return .stalls
    }

    enum ReadChange {
        case stalls
        case getsOn(after: UInt64)
    }

    mutating func tryAgain(at later: Instant) { triesAgainAt = later }

    mutating func isTimeToTry(at now: Instant) -> Bool {
        guard triesAgainAt <= now else { return false }
        triesAgainAt = .distantFuture
        return true
    }
}

extension ReplicaNode {
    /// After there was no room for a file, it is tried to be made again this often.
    static var roomRetryInterval: Duration { .seconds(1) }

    /// What this node's disk has room for.
    @inline(__always)
    package var diskRoom: DiskRoom {
        if journal.hasRoom { return .enough }
        // Behind an entry that finds no room none is taken, however small.
        return journal.room >= max(RaftNode.leastRoom, raft.unstoredBytes) ? .reserve : .none
    }

    /// A batch has been under way for longer than `ReplicaConfiguration.diskStall`, or applying has waited so long for a
    /// record.
    @inline(__always)
    package var isDiskStalled: Bool { diskWatch.isStalled }

    /// A batch of the log has been under way for so long: a vote would not be kept.
    package var isLogStalled: Bool { diskWatch.isWriteStalled }

    /// Whether this node learns nothing new.
    ///
    /// Its disk hangs, and so do its replies to a leader whose term it could not write yet. What its
    /// clients ask for may be committed, but not be answered here.
    package var isCutOffByDisk: Bool { diskWatch.isStalled && !raft.isTermDurable }

    /// How long the batch under way has taken so far, in nanoseconds; 0 if none is.
    package func diskWait(at now: Instant) -> UInt64 {
        diskWatch.batchSince.map { now.nanoseconds(since: $0) } ?? 0
    }

    /// What there is room for, as far as requests of this node's clients go.
    ///
    /// `enough` if a majority of the nodes has, which then can take new work; `reserve` if a majority
    /// can still write; `none` if not even that, or if this node cannot: it would not learn what the
    /// others decide. Peers that cannot be reached do not count, and where no majority can be reached
    /// the answer is `enough`: it is not for lack of room then that nothing can be committed.
    package func clusterRoom(at now: Instant) -> DiskRoom {
        diskRoom == .none ? .none : majorityRoom(at: now)
    }

    /// What a majority of the nodes has room for, whatever this one has.
    package func majorityRoom(at now: Instant) -> DiskRoom {
        let members = raft.membership
        var reached = 0
        var withRoom = 0
        var withReserve = 0
        func count(_ room: DiskRoom) {
            reached += 1
            if room == .enough { withRoom += 1 }
            if room != .none { withReserve += 1 }
        }
        if members.isVoter(node) { count(diskRoom) }
        // In place: this runs for every request.
        let all = peers.all
        for at in all.indices where all[at].isVoter && all[at].isReachable(at: now) {
            count(all[at].status?.room ?? .enough)
        }
        if reached < members.quorum || withRoom >= members.quorum { return .enough }
        return withReserve >= members.quorum ? .reserve : .none
    }

    /// The batch was not begun, since there is no room for the file that it makes
    /// (`DiskBatch.isUntouched`); it is tried again after a while.
    package mutating func batchFoundNoRoom(_ number: UInt64, _ error: DiskError, at now: Instant) {
        let isNews = journal.hasRoom
        journal.foundNoRoom(number)
        diskGetsOn(at: now)
        diskWatch.tryAgain(at: now.advanced(by: ReplicaNode.roomRetryInterval))
        guard isNews, !journal.hasRoom else { return }
        counters.timesOutOfRoom += 1
        output.notices.append(.diskFull(error, reserve: journal.room))
        sayHowDiskIs(at: now)
    }

    /// Notes that the batch under way has ended.
    mutating func diskGetsOn(at now: Instant) {
        if let nanoseconds = diskWatch.ended(at: now) {
            output.notices.append(.diskGetsOn(after: .nanoseconds(Int64(nanoseconds))))
            sayHowDiskIs(at: now)
        }
        refreshRoom()
    }

    /// Tells the core what the disk has room for, and whether it gets on.
    mutating func refreshRoom() {
        raft.room = journal.room
        raft.isDiskStuck = mustYieldForStall(at: lastTurnAt) || !journal.canPromise
    }

    /// Whether a stalled write keeps this node from leading and from elections.
    ///
    /// If every majority has a slow disk, the others need this one unless it hangs.
    private func mustYieldForStall(at now: Instant) -> Bool {
        guard diskWatch.isWriteStalled else { return false }
        let hangs = diskWait(at: now) >= 5 * configuration.diskStall.nanosecondCount
        return hangs || hasFastMajorityOfOthers(at: now)
    }

    /// Looks after the disk; part of the house-keeping.
    mutating func watchDisk(at now: Instant) {
        if diskWatch.notices(stallAfter: configuration.diskStall, at: now) {
            counters.diskStalls += 1
            output.notices.append(.diskStalled(configuration.diskStall))
            refreshRoom()
            sayHowDiskIs(at: now)
        }
        let isBlocked = isApplyBlocked && !health.isStateUseless
        switch diskWatch.waits(
            behind: isBlocked ? appliedIndex : nil,
            stallAfter: configuration.diskStall,
            at: now
        ) {
        case nil: break
        case .stalls:
            counters.diskStalls += 1
            output.notices.append(.diskStalled(configuration.diskStall))
            // It can promise, and so votes for others.
            raft.avoidOffice(true, at: now)
            sayHowDiskIs(at: now)
        case .getsOn(let nanoseconds):
            output.notices.append(.diskGetsOn(after: .nanoseconds(Int64(nanoseconds))))
            raft.avoidOffice(quarantine != nil || isRebuilding, at: now)
            sayHowDiskIs(at: now)
        }
        if diskWatch.isTimeToTry(at: now) {
            // Each checkpoint sees to it else, but needs room itself.
            removeOldLog()
            journal.tryForRoom()
            if journal.waitsForRoom {
                diskWatch.tryAgain(at: now.advanced(by: ReplicaNode.roomRetryInterval))
            }
        }
        if diskRoom != announcedRoom { sayHowDiskIs(at: now) }
        guard raft.role == .leader else { return }
        if diskWatch.isWriteStalled {
            leaveOfficeForStall(at: now)
        } else if diskWatch.isStalled || diskRoom != .enough {
            leaveOfficeToBetter(at: now)
        }
    }

    /// A leader whose disk hangs still sends heartbeats, so nobody would replace it: it hands over,
    /// and if that does not work within `ElectionTiming.transfer`, it steps down.
    private mutating func leaveOfficeForStall(at now: Instant) {
        // Alone there is nobody to leave it to. Nor is there while others repair their logs and the rest is too few: its own
        // vote would wait for the disk. While it leads it gives them what they lack.
        guard raft.membership.quorum > 1, raft.hasQuorum, raft.hasHeirs else {
            return
        }
        guard mustYieldForStall(at: now) else { return }
        guard !raft.isTransferring else {
            // Whoever began it, there is no time for a second one.
            diskWatch.hasAskedSuccessor = true
            return
        }
        if !diskWatch.hasAskedSuccessor,
            let successor = successors(at: now).best(where: \.health.isWell)
        {
            diskWatch.hasAskedSuccessor = true
            if transferLeadership(to: successor, at: now) == nil { return }
        }
        raft.stepDown(at: now, into: &actions)
        settle(at: now)
    }

    /// Whether the other voters with fast disks are a majority, counting those that only a peer hears.
    package func hasFastMajorityOfOthers(at now: Instant) -> Bool {
        let fast = peers.all.count { peer in
            peer.isVoter && peer.hasFastDisk
                && (peer.isReachable(at: now)
                    || peers.all.contains { $0.hears(peer.node, at: now) })
        }
        return fast >= raft.membership.quorum
    }

    /// A leader without room, or whose reads hang, hands over to a node that is well; where there is none it stays, since
    /// another would be no better: the others can commit with it, and answer.
    private mutating func leaveOfficeToBetter(at now: Instant) {
        guard diskWatch.asksSuccessorAt <= now, !raft.isTransferring else { return }
        // One that writes from its reserve leads better than one that applies nothing.
        let isStalled = diskWatch.isStalled
        let successor = successors(at: now).best {
            $0.health.isWell || isStalled && $0.health == .lowOnSpace
        }
        guard let successor else { return }
        // Proposals wait while it is tried, so it is not tried all the time.
        diskWatch.asksSuccessorAt = now.advanced(
            nanoseconds: 5
                * max(configuration.raft.electionTimeout.nanosecondCount, raft.timing.slowestReply)
        )
        _ = transferLeadership(to: successor, at: now)
    }

    /// Tells the peers at once when the disk's state changes, instead of with the next ping.
    private mutating func sayHowDiskIs(at now: Instant) {
        announcedRoom = diskRoom
        tellStatus(at: now)
    }

    /// Tells the peers at once what this node says of itself.
    mutating func tellStatus(at now: Instant) {
        for peer in peers.connected { output.send(.ping(sentAt: now, status), to: peer) }
    }
}
