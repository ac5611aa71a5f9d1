@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

extension Cluster {
    /// Five nodes, of which the first ones found the cluster and the others wait to be added.
    fileprivate static func founded(
        by founders: UInt32,
        configure: @escaping (inout ReplicaConfiguration) -> Void = { $0.keepLittleLog() }
    ) throws -> Cluster {
        let voters = (1...founders).map { NodeID($0) }
        let cluster = try Cluster(hasDirectories: true, size: 5) { configuration in
            let node = configuration.raft.node
            configuration.raft.membership = Membership(
                voters: voters,
                learners: voters.contains(node) ? [] : [node]
            )
            configure(&configuration)
        }
        try cluster.lead(with: 0, among: Array(0..<Int(founders)))
        try #require(
            cluster.run(atMost: .seconds(10)) {
                cluster.look(0) { $0.machine.level > .initial } == true
            }
        )
        return cluster
    }

    fileprivate func lead(with node: Int, among nodes: [Int]) throws {
        let old = try awaitLeader(knownTo: nodes)
        with(old) { _ = $0.transferLeadership(to: self.members[node].id, at: self.now) }
        run(for: .seconds(1))
        try #require(try awaitLeader(knownTo: nodes) == node)
    }

    fileprivate func step(_ change: MemberChange) throws -> MemberChangeStep {
        let probed = look(Int(change.node.number) - 1) { $0.greeting } ?? nil
        let step = with(try #require(leader)) {
            $0.changeMembers(change, probed: probed, caughtUpAt: $0.raft.commitIndex, at: self.now)
        }
        return try #require(step)
    }

    fileprivate func make(_ changes: MemberChange...) throws {
        for change in changes {
            for _ in 0..<100 where try step(change) != .done { run(for: .milliseconds(100)) }
            try #require(try step(change) == .done)
            guard case .add = change else { continue }
            let added = Int(change.node.number) - 1
            for other in members.indices where other != added && members[other].process != nil {
                connect(added, other)
            }
        }
    }

    /// Asks a node to stop, as the leader's server does.
    fileprivate func requestStop(of node: Int) throws {
        try #require(try step(.remove(members[node].id)) == .needsStop)
        with(try #require(leader)) { $0.requestStop(of: self.members[node].id) }
        try #require(run(atMost: .seconds(1)) { look(node) { $0.isLeaving } == true })
    }

    fileprivate func restart(_ node: Int, isEmptied: Bool = false) throws {
        crash(node)
        if isEmptied { members[node].disk = MemoryDisk() }
        try start(node)
        run(for: .seconds(3))
    }

    fileprivate func expectExcluded(_ node: Int, _ reason: String) {
        #expect(look(node) { $0.exclusion?.contains(reason) } == true)
        #expect(look(node) { $0.raft.participation } == .barred)
    }

    fileprivate func voters(at node: Int) -> [UInt32]? {
        look(node) { $0.raft.membership.voters.map(\.number) }
    }
}

extension MemberChange {
    fileprivate static func add(_ node: UInt32) -> Self {
        .add(Member(NodeID(node), isVoter: false))
    }
    fileprivate static func promote(_ node: UInt32) -> Self { .promote(NodeID(node)) }
    fileprivate static func remove(_ node: UInt32) -> Self { .remove(NodeID(node)) }
}

@Suite("membership changes")
struct MembershipTests {
    @Test("one node grows to three, which go on without it")
    func grows() throws {
        let cluster = try Cluster.founded(by: 1)
        for number in 0..<60 { try cluster.open("a\(number)", at: 0) }
        try cluster.make(.add(2), .add(3), .promote(2), .promote(3))
        cluster.run(for: .seconds(1))
        cluster.crash(0)
        let leader = try cluster.awaitLeader(otherThan: 0, knownTo: [1, 2])
        #expect(try cluster.decides("b", at: leader))
        #expect(cluster.digest(1) == cluster.digest(2))
    }

    @Test("copies of a cluster whose members have changed form nothing, and name verdict recover")
    func copies() throws {
        let cluster = try Cluster.founded(by: 2)
        try cluster.make(.add(3), .promote(3))
        cluster.run(for: .seconds(1))
        for node in 0..<5 {
            cluster.crash(node)
            cluster.members[node].place += 10
        }
        for node in 0..<3 { try cluster.restart(node) }
        for node in 0..<3 { cluster.expectExcluded(node, "verdict recover") }
    }

    @Test("a node that was down follows a leader that it has never met")
    func lagging() throws {
        let cluster = try Cluster.founded(by: 3)
        cluster.crash(2)
        try cluster.make(.add(4), .promote(4))
        try cluster.lead(with: 3, among: [0, 1, 3])
        cluster.crash(0)
        try cluster.start(2)
        try cluster.awaitLeader(knownTo: [1, 2, 3])
        #expect(cluster.voters(at: 2) == [1, 2, 3, 4])
        #expect(try cluster.decides("a", at: 2))
    }

    @Test("a restart keeps the membership, whatever the configured list says")
    func restarts() throws {
        let cluster = try Cluster.founded(by: 1)
        try cluster.make(.add(2), .promote(2))
        cluster.crash(0)
        cluster.crash(1)
        try cluster.start(0)
        cluster.run(for: .seconds(2))
        #expect(cluster.voters(at: 0) == [1, 2])
        #expect(cluster.leader == nil)
    }

    @Test("a founder that is started as a joining node still votes")
    func founderJoins() throws {
        var joins = false
        let cluster = try Cluster(hasDirectories: true, size: 1) {
            if joins { $0.raft.membership = Membership(voters: [], learners: [$0.raft.node]) }
        }
        try cluster.awaitLeader()
        cluster.crash(0)
        joins = true
        try cluster.start(0)
        #expect(try cluster.awaitLeader() == 0)
    }

    @Test("a removed node that returns is told so, and its number stays used")
    func removed() throws {
        let cluster = try Cluster.founded(by: 3)
        #expect(try cluster.step(.remove(1)) == .needsTransfer)
        #expect(try cluster.step(.remove(3)) == .needsStop)
        for (age, step) in [(1, MemberChangeStep.needsStop), (9000, .blocked(.hasQueuedCallbacks))]
        {
            let queued = IntakeDepth(records: 1, bytes: 9, oldestMilliseconds: UInt64(age))
            cluster.with(2) {
                $0.broadcast(.details(NodeDetails(intake: queued, certificates: [])))
            }
            cluster.run(for: .milliseconds(100))
            #expect(try cluster.step(.remove(3)) == step)
        }
        cluster.crash(2)
        try cluster.make(.remove(3))
        let term = cluster.term(0)
        try cluster.start(2)
        cluster.run(for: .seconds(3))
        #expect(cluster.look(2) { $0.isRemoved } == true)
        #expect(cluster.leader == 0 && cluster.term(0) == term)
        #expect(try cluster.step(.add(3)) == .refused(.numberWasUsed))
    }

    @Test("a leaving node keeps the quorum until its removal is committed")
    func leavesLast() throws {
        let cluster = try Cluster.founded(by: 2)
        try cluster.requestStop(of: 1)
        cluster.run(for: .seconds(5))
        #expect(try cluster.decides("a", at: 0))
        #expect(cluster.voters(at: 0) == [1, 2] && cluster.look(1) { $0.isRemoved } == false)
        cluster.with(1) { $0.finishServing() }
        cluster.run(for: .seconds(1))
        #expect(try cluster.step(.remove(2)) == .done)
        cluster.connect(1, 0)
        #expect(cluster.look(1) { $0.isRemoved } == true)
    }

    @Test("a removal that has begun is not refused, and the next leader completes it unasked")
    func nextLeader() throws {
        let cluster = try Cluster.founded(by: 3)
        try cluster.requestStop(of: 2)
        cluster.crash(1)
        cluster.run(for: .seconds(1))
        #expect(try cluster.step(.remove(3)) == .needsStop)
        try cluster.start(1)
        cluster.run(for: .seconds(1))
        try cluster.lead(with: 2, among: [0, 1, 2])
        cluster.with(2) { $0.finishServing() }
        #expect(cluster.run(atMost: .seconds(5)) { cluster.voters(at: 0) == [1, 2] })
    }

    @Test(
        "a removal waits for the old log, and a gap that stays is reported",
        arguments: [false, true]
    )
    func oldLog(isGivenUp: Bool) throws {
        let cluster = try Cluster.founded(by: 1) {
            ($0.snapshotLag, $0.state.checkpointAttempts) = (20, 10)
            $0.raft.maxCachedBytes = 0
        }
        for number in 0..<60 { try cluster.open("a\(number)", at: 0) }
        cluster.intercept = { if case .pull(.entries) = $2 { nil } else { $2 } }
        try cluster.make(.add(2), .promote(2))
        try cluster.lead(with: 1, among: [0, 1])
        let missing = try #require(cluster.look(1) { $0.missingEntries })
        try #require(missing > 0)
        #expect(try cluster.step(.remove(1)) == .blocked(.logIncomplete(missing: missing)))
        if isGivenUp {
            // The leader can remove a node that has just died before it misses the quorum.
            cluster.crash(0)
            try cluster.make(.remove(1))
        }
        cluster.intercept = { $2 }
        cluster.run(for: .seconds(10))
        #expect(try cluster.step(.remove(1)) == (isGivenUp ? .done : .needsStop))
        #expect(cluster.look(1) { $0.missingEntries } == (isGivenUp ? missing : 0))
    }

    @Test(
        "the only voter decides nothing on an emptied or copied directory",
        arguments: [false, true]
    )
    func onlyVoter(isCopy: Bool) throws {
        var listsLearner = false
        let cluster = try Cluster.founded(by: 1) {
            if listsLearner { $0.raft.membership = Membership(voters: [NodeID(1), NodeID(2)]) }
        }
        try cluster.make(.add(2))
        try cluster.open("a", at: 0)
        cluster.run(for: .seconds(1))
        let own = cluster.members[0]
        listsLearner = true
        if isCopy { cluster.members[0].place += 100 }
        try cluster.restart(0, isEmptied: !isCopy)
        cluster.expectExcluded(0, "run verdict recover on a learner")
        cluster.crash(1)
        for _ in 1...2 {
            try cluster.restart(0)
            cluster.expectExcluded(0, "run verdict recover on a learner")
        }
        (cluster.members[0].disk, cluster.members[0].place) = (own.disk, own.place)
        try cluster.restart(0)
        #expect(try cluster.decides("b", at: 0))
    }

    @Test(
        "an emptied founder gives way to its peers, however late they call",
        arguments: [false, true]
    )
    func secondCluster(isLate: Bool) throws {
        let cluster = try Cluster.founded(by: 1) { $0.foundingDelay = .seconds(1) }
        try cluster.make(.add(2), .add(3), .promote(2), .promote(3))
        cluster.run(for: .seconds(1))
        if isLate { cluster.cannotConnect = [(0, 1), (0, 2)] }
        try cluster.restart(0, isEmptied: true)
        cluster.cannotConnect = []
        cluster.connect(1, 0)
        cluster.run(for: .seconds(1))
        for _ in 1...2 {
            cluster.expectExcluded(0, isLate ? "second cluster" : "verdict readmit 1")
            #expect(cluster.look(0) { $0.isServing && $0.raft.lastIndex > .zero } == false)
            try cluster.restart(0)
        }
    }

    @Test("a founder of a second cluster stays out, whatever its fellow founders say")
    func secondClusterStaysOut() throws {
        let cluster = try Cluster(hasDirectories: true)
        try cluster.elect(0)
        let sibling = try #require(cluster.look(1) { $0.greeting } ?? nil)
        // Two later members of the first cluster greet this node.
        var real = sibling
        real.members = (1...5).map {
            MemberTag(
                node: NodeID($0),
                directory: DirectoryID(high: 9, low: UInt64($0)),
                admittedAt: .zero
            )
        }
        real.membership = Membership(
            (1...5).map { Member(NodeID($0), isVoter: true) },
            index: LogIndex(90)
        )
        cluster.with(0) { replica in
            for witness in [NodeID(4), NodeID(5)] {
                _ = replica.refusal(
                    of: real,
                    from: witness,
                    run: 1,
                    isRunning: false,
                    at: cluster.now
                )
            }
            replica.received(
                .members(sibling.members, isFormed: true),
                from: NodeID(2),
                at: cluster.now
            )
        }
        cluster.expectExcluded(0, "second cluster")
    }

    @Test("an only voter that is rolled back in place is excluded", arguments: [false, true])
    func rolledBack(isFromBeforeLearner: Bool) throws {
        let cluster = try Cluster.founded(by: 1) { $0.foundingDelay = .seconds(1) }
        var copy = cluster.members[0].disk
        try cluster.make(.add(2))
        cluster.run(for: .seconds(1))
        if !isFromBeforeLearner { copy = cluster.members[0].disk }
        try cluster.open("a", at: 0)
        cluster.run(for: .milliseconds(100))
        cluster.members[0].disk = copy
        if isFromBeforeLearner {
            // It knows no peer to dial, and leads until the learner calls.
            cluster.cannotConnect = [(0, 1)]
            try cluster.restart(0)
            cluster.cannotConnect = []
            cluster.connect(1, 0)
            cluster.run(for: .seconds(1))
        }
        for _ in 1...2 {
            try cluster.restart(0)
            cluster.expectExcluded(0, isFromBeforeLearner ? "second cluster" : "only voter")
        }
    }

    @Test("a leaving node that is cut off queues nothing, and is not given up at once")
    func cutOffWhileLeaving() throws {
        let cluster = try Cluster.founded(by: 3)
        try cluster.open("a", at: 2)
        try cluster.requestStop(of: 2)
        cluster.cutOff(2)
        cluster.run(for: .seconds(4))
        #expect(try cluster.step(.remove(3)) == .needsStop)
        let ended = Example.callback("a", .ended, sequence: 9)
        #expect(cluster.takeIn(ended, at: 2).submission == .refused(.notServing))
        cluster.run(for: .seconds(7))
        try cluster.make(.remove(3))
    }

    @Test("a refused change leaves the membership as it is")
    func refusals() throws {
        let cluster = try Cluster.founded(by: 3)
        #expect(try cluster.step(.add(2)) == .refused(.numberInUse))
        #expect(try cluster.step(.promote(4)) == .refused(.notAMember))
        cluster.crash(2)
        cluster.run(for: .seconds(1))
        #expect(try cluster.step(.remove(2)) == .refused(.noQuorum(reachable: 1, needed: 2)))
        #expect(cluster.look(0) { $0.raft.membership.index } == .zero)
        #expect(try cluster.step(.add(4)) == .waiting)
        #expect(try cluster.step(.add(5)) == .refused(.changePending))
        cluster.run(for: .seconds(1))
        // It is not connected yet.
        #expect(try cluster.step(.promote(4)) == .catchingUp)
    }
}
