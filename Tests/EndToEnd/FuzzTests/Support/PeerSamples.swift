import Journal
import Raft
import Replica
import Store
import Verification

/// Frames with nested or optional parts; the fuzzer finds the simple kinds by changing a tag.
enum PeerSamples {
    static var frames: [PeerFrame] {
        let hello = Hello(cluster: "a", from: node, to: node, incarnation: 3, identity: identity)
        let greetings: [PeerFrame] = [
            .hello(hello), .helloReply(.welcome(incarnation: 1, identity: identity)),
            .helloReply(.refused("another cluster", kind: .lostPromises)),
        ]
        return greetings + messages.map { .message($0) } + pulls.map { .message(.pull($0)) }
            + raftBodies.map {
                .message(.raft(Message(from: node, to: node, term: last.term, body: $0)))
            }
    }

    private static let node = NodeID(1)
    private static let last = EntryID(term: Term(3), index: LogIndex(41))
    private static let directory = DirectoryID(high: 1, low: 2)
    private static let entry = Entry(
        id: EntryID(term: last.term, index: last.index.next),
        time: Timestamp(milliseconds: 100),
        kind: .command,
        payload: [1, 5]
    )
    private static let identity = PeerIdentity(
        directory: directory,
        starts: 3,
        term: last.term,
        lastEntry: last,
        isFormed: true,
        isRepairing: false,
        members: [MemberTag(node: node, directory: directory, admittedAt: last.index)],
        digestKeyMark: 7
    )
    private static let status = NodeStatus(
        role: .learner,
        term: last.term,
        commitIndex: last.index,
        appliedIndex: last.index,
        promised: last,
        condition: .quarantined,
        mark: DigestMark(index: EntryIndex(8), digest: [UInt8](0..<32))
    )

    private static var messages: [PeerMessage] {
        let request = ForwardedRequest(sequence: 1, definition: [5, 6], command: [4])
        let details = NodeDetails(
            intake: IntakeDepth(records: 2, bytes: 90, oldestMilliseconds: 7),
            certificates: NodeDetails.Certificate.Use.allCases.map {
                .init(use: $0, expiresAt: Example.now)
            }
        )
        var services = ServiceReport(.checkers)
        services.findings["bank"] = ServiceReport.Finding()
        return [
            .members(identity.members, isFormed: true),
            .forward(Forward(number: 1, incarnation: 7, requests: [request])),
            .readIndexReply(round: 4, index: last.index),
            .pong(sentAt: Instant(nanoseconds: 1), wall: Example.now, status),
            .membership(
                Membership([Member(node, isVoter: true)], removed: [NodeID(2)], index: last.index)
            ),
            .cosignature([UInt8](1...76)), .services(services), .details(details),
            .webhooks([.init(name: "crm", flows: .init(["login"]))]),
            .roundTrips(RoundTripReport([.init(node: node, roundTrip: 217_000, silence: 40)])),
        ]
    }

    private static var pulls: [PullMessage] {
        [
            .entries(from: entry.id.index, first: last.index, [entry]),
            .fileWanted(RunName.manifest, offset: 0, count: 4096),
            .file(RunName.file(1), offset: 4096, [1, 2, 3]),
            .record(RecordTrace(ordinal: 7, stored: 1, computed: 2), [1, 2, 3]),
        ]
    }

    private static var raftBodies: [Message.Body] {
        let append = AppendEntries(
            previous: last,
            leaderCommit: last.index,
            leaderDurable: last.index,
            readRound: 1,
            entries: [entry]
        )
        return [
            .requestVote(VoteRequest(lastEntry: last, isTransfer: true)),
            .requestVoteReply(VoteReply(granted: true, lastEntry: last)),
            .appendEntries(append),
            .appendEntriesReply(
                AppendEntriesReply(result: .rejected(at: last.index, hint: last), readRound: 1)
            ),
        ]
    }
}
