import Raft
import Testing

@Suite("Messages from other terms")
struct TermTests {
    @Test("the rejection of an append from an older term confirms no read")
    func staleRejection() throws {
        // Node 1 led term 1 and restarted, so its rounds begin again. It now leads term 2.
        let leader = Solo([1], committed: 1)
        leader.becomeLeader()
        leader.persist()
        leader.accept(durable: 2)
        leader.read(7)

        // An append from before the restart reaches a follower late. Its round is the read's by chance.
        let follower = Solo([1, 2], committed: 1)
        follower.append(after: id(1, 1), round: leader.newestRound, term: 1)
        let rejection = try #require(follower.sent.first)
        #expect(rejection.term == Term(2))

        // The follower may have elected another leader since it sent that rejection.
        leader.receive(rejection.body, term: 2)
        #expect(!leader.actions.contains(.readReady(read: 7, index: LogIndex(2))))
    }

    @Test(
        "an implausible term is dropped, and elections go on",
        arguments: [(1 << 62) - 1, 1 << 40]
    )
    func implausibleTerm(term: UInt64) {
        let solo = Solo([1])
        solo.append(after: id(1, 1), term: term)
        solo.receive(.requestVote(VoteRequest(lastEntry: id(1, 1), isTransfer: true)), term: term)
        solo.receive(.preVoteReply(VoteReply(granted: false)), term: term)
        #expect(solo.raft.currentTerm == Term(1))
        #expect(solo.raft.droppedMessages == 3)
        solo.becomeLeader()
        #expect(solo.raft.role == .leader && solo.raft.currentTerm == Term(2))
    }

    @Test("a node that missed a million elections follows the leader")
    func longAbsence() {
        let solo = Solo([1])
        solo.append(after: id(1, 1), term: 1_000_001)
        #expect(solo.raft.currentTerm == Term(1_000_001) && solo.raft.leader == n2)
    }
}
