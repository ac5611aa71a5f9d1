import Raft
import Testing

@Suite("Elections among slow voters")
struct SlowElectionTests {
    private let request = VoteRequest(lastEntry: .zero, isTransfer: false)

    private func candidate() -> Solo {
        let node = Solo()
        node.waitForDeadline()
        node.receive(.preVoteReply(VoteReply(granted: true)), term: 1)
        return node
    }

    @Test("a candidate keeps its term while votes are written, and asks again")
    func lateVote() {
        let node = candidate()
        for _ in 0..<3 { node.waitForDeadline() }
        node.persist()
        #expect(node.sent.map(\.body) == [.requestVote(request), .requestVote(request)])
        node.waitForDeadline()
        #expect(node.sent(to: n2).map(\.body) == [.requestVote(request)])
        node.receive(.requestVoteReply(VoteReply(granted: true)), term: 1)
        let (role, term) = (node.raft.role, node.raft.currentTerm)
        #expect(role == .leader && term == Term(1))
    }

    @Test(
        "a candidate that hears nobody lets its voters time out, but asks at once over a new link"
    )
    func deafCandidate() {
        let node = candidate()
        node.persist()
        for _ in 0..<6 { node.waitForDeadline() }
        node.wait(milliseconds: 2500)
        #expect(node.sent.isEmpty)
        node.connect(n2)
        node.wait(milliseconds: 0)
        #expect(node.sent(to: n2).map(\.body) == [.requestVote(request)])
    }

    @Test(
        "a voter helps no rival while it writes its vote, and a repeated request does not hold it up"
    )
    func voter() {
        let node = Solo()
        node.receive(.requestVote(request), term: 1)
        node.receive(.preVote(request), from: n3, term: 2)
        node.persist()
        #expect(node.sent(to: n3).map(\.body) == [.preVoteReply(VoteReply(granted: false))])
        let before = node.raft.nextDeadline
        node.wait(milliseconds: 900)
        node.receive(.requestVote(request), term: 1)
        let after = node.raft.nextDeadline
        #expect(node.granted == [n2] && after == before)
    }

    /// Node 2, after a term that has elected nobody.
    private func afterFailedTerm() -> Solo {
        let node = Solo { $0.node = n2 }
        node.receive(.requestVote(request), from: n3, to: n2, term: 1)
        node.persist()
        return node
    }

    @Test(
        "after a failed term, a pre-candidate yields to a longer log, or else to a lower number",
        arguments: [(n1, UInt64(0), Role.follower), (n3, 0, .candidate), (n3, 1, .follower)]
    )
    func tieBreak(rival: NodeID, entries: UInt64, expected: Role) {
        let node = afterFailedTerm()
        node.waitForDeadline()
        let last = EntryID(term: Term(entries), index: LogIndex(entries))
        let request = VoteRequest(lastEntry: last, isTransfer: false)
        node.receive(.preVote(request), from: rival, to: n2, term: 2)
        node.receive(.preVoteReply(VoteReply(granted: true)), from: rival, to: n2, term: 2)
        let role = node.raft.role
        #expect(role == expected)
    }

    @Test("a granted pre-vote postpones a campaign once, so a rival that cannot hear blocks nobody")
    func yieldsOnce() {
        let node = afterFailedTerm()
        node.now = Instant(nanoseconds: node.raft.nextDeadline.nanoseconds - 1)
        node.receive(.preVote(request), from: n1, to: n2, term: 2)
        let wait = node.raft.nextDeadline.nanoseconds(since: node.now)
        #expect(wait >= 1_000_000_000)
        node.waitForDeadline()
        node.receive(.preVote(request), from: n1, to: n2, term: 2)
        node.receive(.preVoteReply(VoteReply(granted: true)), from: n3, to: n2, term: 2)
        let role = node.raft.role
        #expect(role == .candidate)
    }

    @Test("a large batch is sent in contiguous parts, each of which asks for a reply")
    func parts() {
        let node = Solo { $0.messageBytes = 2000 }
        node.becomeLeader()
        node.accept(durable: 1)
        _ = node.propose(Array(repeating: String(repeating: "x", count: 1000), count: 5))
        let parts = node.appends(to: n2)
        #expect(parts.map(\.previous.index.number) == [1, 3, 5])
        #expect(parts.map(\.entries.count) == [2, 2, 1])
        #expect(parts[0].readRound < parts[1].readRound)
    }
}
