import Raft
import Testing

extension Solo {
    /// Asks the leader to make a node a voter or a learner or, with `nil`, to remove it.
    @discardableResult
    fileprivate func change(_ node: NodeID, toVoter isVoter: Bool?) -> MembershipObstacle? {
        let member = isVoter.map { Member(node, isVoter: $0) }
        let new = raft.membership.replacing(node, with: member, at: raft.lastIndex.next)
        var obstacle: MembershipObstacle?
        call { obstacle = $0.changeMembership(to: new, at: $1, into: &$2) }
        return obstacle
    }

    /// Makes the whole log durable here and at these peers.
    fileprivate func replicate(to peers: NodeID...) {
        persist()
        for peer in peers { accept(durable: raft.lastIndex.number, from: peer) }
    }

    fileprivate func receive(_ entry: Entry, after previous: EntryID, from: NodeID = n2) {
        let append = AppendEntries(
            previous: previous,
            leaderCommit: .zero,
            leaderDurable: .zero,
            allowsInference: false,
            readRound: 0,
            entries: [entry],
            repair: 0
        )
        receive(.appendEntries(append), from: from, term: entry.term.number)
    }

    /// The leader of three voters and the learner 4, with everything committed.
    fileprivate static func leaderWithLearner() -> Solo {
        let solo = Solo()
        solo.becomeLeader()
        solo.replicate(to: n2, n3)
        solo.change(n4, toVoter: false)
        solo.replicate(to: n2, n3, n4)
        return solo
    }
}

private func voters(_ nodes: NodeID..., at index: UInt64) -> Membership {
    Membership(nodes.map { Member($0, isVoter: true) }, index: LogIndex(index))
}

private func configuration(_ membership: Membership, term: UInt64) -> Entry {
    Entry(
        id: id(term, membership.index.number),
        time: Timestamp(milliseconds: membership.index.number),
        kind: .configuration,
        payload: membership.encoded
    )
}

@Suite("Membership changes")
struct MembershipTests {
    @Test func aNewLeaderCommitsInItsTermBeforeItChangesMembers() {
        let solo = Solo(nodes: 4)
        solo.becomeLeader()
        solo.replicate(to: n2)
        #expect(solo.change(n4, toVoter: nil) == .newLeader)
        solo.replicate(to: n3)
        #expect(solo.change(n4, toVoter: nil) == nil)
        #expect(solo.raft.membership.voters == [n1, n2, n3])
    }

    @Test func oneChangeIsPendingAtATime() {
        let solo = Solo.leaderWithLearner()
        #expect(solo.change(n4, toVoter: true) == nil)
        #expect(solo.change(n5, toVoter: false) == .changePending)
        // Four voters need three disks.
        solo.replicate(to: n2)
        #expect(solo.raft.isMembershipPending == true)
        solo.replicate(to: n4)
        #expect(solo.change(n5, toVoter: false) == nil)
    }

    @Test func aChangeNeedsAResponsiveQuorumOfTheNewVoters() {
        let solo = Solo()
        solo.becomeLeader()
        solo.replicate(to: n2)
        #expect(solo.change(n2, toVoter: nil) == .noQuorum(reachable: 1, needed: 2))
        #expect(solo.raft.membership.voters == [n1, n2, n3])
        #expect(solo.change(n3, toVoter: nil) == nil)
    }

    @Test func aLearnerCountsTowardsNoCommitAndNeverInfers() throws {
        let solo = Solo.leaderWithLearner()
        let committed = solo.raft.commitIndex
        #expect(solo.propose(["a"]) == nil)
        #expect(try #require(solo.appends(to: n2).first).allowsInference)
        #expect(try !#require(solo.appends(to: n4).first).allowsInference)
        solo.replicate(to: n4)
        #expect(solo.raft.commitIndex == committed)
    }

    @Test func aNodeIsNotSentItsOwnRemoval() {
        let solo = Solo.leaderWithLearner()
        solo.change(n3, toVoter: nil)
        #expect(solo.appends(to: n2).flatMap(\.entries).count == 1)
        #expect(solo.sent(to: n3).isEmpty)
        solo.replicate(to: n2)
        #expect(solo.raft.progress.map(\.node) == [n2, n4])
        #expect(solo.raft.committedMembership.removed == [n3])
    }

    @Test func inferenceStopsWhileAChangeIsPending() {
        let solo = Solo.leaderWithLearner()
        solo.change(n5, toVoter: false)
        #expect(!solo.appends.isEmpty && solo.appends.allSatisfy { !$0.allowsInference })
    }

    @Test func readsWaitForTheLastIndexAfterInferenceHasStopped() {
        let solo = Solo.leaderWithLearner()
        let committed = solo.raft.commitIndex.number
        // A follower may infer this entry, and answer a client.
        #expect(solo.propose(["a"]) == nil)
        solo.persist()
        solo.change(n5, toVoter: false)
        solo.read(1)
        solo.accept(durable: committed, round: solo.newestRound)
        #expect(solo.actions.contains(.readReady(read: 1, index: solo.raft.lastIndex)))
    }

    @Test func truncationRestoresThePreviousMembership() {
        let solo = Solo([1], committed: 1)
        solo.receive(configuration(voters(n1, n2, at: 2), term: 1), after: id(1, 1))
        #expect(solo.raft.membership.voters == [n1, n2])
        // The node whose removal is pending may lead.
        solo.append(after: id(1, 1), [2], from: n3, term: 2)
        #expect(solo.raft.membership.voters == [n1, n2, n3])
        #expect(solo.raft.isMembershipPending == false)
    }

    @Test func aRestartUsesTheNewestMembershipInTheLog() {
        let new = voters(n1, n2, n3, n4, at: 2)
        let raft = RaftNode(
            configuration: RaftConfiguration(
                node: n1,
                membership: voters(n1, n2, n3, at: 0),
                seed: 1
            ),
            recovered: recovered(
                [entry(1, 1), configuration(new, term: 1)],
                hardState: HardState(currentTerm: Term(1), votedFor: nil, commitIndex: LogIndex(1))
            ),
            at: .start
        )
        #expect(raft.membership == new)
        #expect(raft.committedMembership.voters == [n1, n2, n3])
    }

    @Test func aLaggingNodeFollowsALeaderThatWasAddedMeanwhile() {
        let solo = Solo([1])
        solo.append(after: id(1, 1), from: n4, term: 3)
        #expect(solo.raft.leader == nil)
        solo.call { $0.learn(committed: voters(n1, n2, n3, n4, at: 9), at: $1, into: &$2) }
        solo.append(after: id(1, 1), from: n4, term: 3)
        #expect(solo.raft.leader == n4)
        // Older configuration entries change nothing as it catches up.
        solo.receive(configuration(voters(n1, n2, at: 2), term: 3), after: id(1, 1), from: n4)
        #expect(solo.raft.membership.index == LogIndex(9))
    }

    @Test(arguments: [0, 5])
    func aRepairingNodeOfTwoVotesOnlyIfTheMembershipNeverChanged(index: UInt64) {
        let solo = Solo([1], isRepairing: true) { $0.membership = voters(n1, n2, at: index) }
        solo.wait(milliseconds: 1500)
        solo.receive(.requestVote(VoteRequest(lastEntry: id(1, 1), isTransfer: false)), term: 2)
        solo.persist()
        #expect(solo.granted == (index == 0 ? [n2] : []))
    }

    @Test func anUndecodableConfigurationIsDropped() {
        let solo = Solo([1])
        var bad = configuration(voters(n1, n2, at: 2), term: 1)
        bad.payload.removeLast()
        solo.receive(bad, after: id(1, 1))
        #expect(solo.raft.lastIndex == LogIndex(1))
        #expect(solo.raft.droppedMessages == 1)
    }

    @Test func onlyTheOneEncodingOfAMembershipDecodes() {
        var member = Member(n4, isVoter: false)
        (member.region, member.peerAddress, member.httpAddress) = ("zürich", "a:1", "a:2")
        (member.addedAt, member.directory) = (LogIndex(7), .max - 1)
        let voter = Member(n1, isVoter: true)
        let membership = Membership([member, voter], index: LogIndex(9))
        let bytes = membership.encoded
        #expect(Membership(decoding: bytes) == membership)
        #expect(bytes.indices.allSatisfy { Membership(decoding: Array(bytes[..<$0])) == nil })
        #expect(Membership(decoding: bytes + [2, 0])?.removed == [n2])
        for bad in [
            Membership([member]), Membership([voter, voter]), Membership([voter], removed: [n1]),
            Membership(voters: (1...16).map { NodeID($0) }),
        ] {
            #expect(Membership(decoding: bad.encoded) == nil)
        }
    }
}
