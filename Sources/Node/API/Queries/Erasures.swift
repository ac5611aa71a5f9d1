import Configuration
import HTTP
import Raft
import Replica
import Requests
import Verification

/// Takes an erasure through its phases, and then waits for the other members to apply it.
struct Erasures {
    /// An attempt needs the first and the last; a subject needs all but the first, in this order.
    enum Phase {
        case erasingAttempt
        case findingAttempts(subject: String)
        case erasingBatch(subject: String, rest: SubjectErasure)
        case readingSubject(String, erased: UInt32)
        case erasingSubject(erased: UInt32)
        case persistingCommitIndex(erased: UInt32)
    }

    private struct Applying {
        let exchange: Exchange
        let count: UInt32
        let index: LogIndex
        let deadline: Instant
    }

    /// It spans several of the members' pings.
    private static let longestWait = Duration.seconds(2)

    private let requestID: RequestID
    private let audit: AuditLog
    private var applying: [Applying] = []

    init(requestID: RequestID, audit: AuditLog) {
        (self.requestID, self.audit) = (requestID, audit)
    }

    func firstStep(attempt: AttemptID) -> QueryStep {
        commit(Erasure([attempt], request: requestID), .erasingAttempt)
    }

    func firstStep(subject: String) -> QueryStep {
        .read(SubjectErasure.query(subject), for: .erasure(.findingAttempts(subject: subject)))
    }

    func next(
        after reply: QueryReply,
        _ phase: Phase,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> QueryStep {
        switch (phase, reply) {
        case (.findingAttempts(let subject), .attempts(let views, _)):
            guard let erasure = SubjectErasure(views) else { throw Problem(Refusal.attemptOpen) }
            return nextBatch(erasure, of: subject, replica)
        case (.readingSubject(let subject, let count), .subject(let view)):
            let hasRecord = view.newestAttempt != nil
            guard hasRecord || count == 0 else { return finish(count, exchange) }
            // Even an empty erasure has the data files rewritten, which may hold an expired subject.
            return commit(
                Erasure([], subject: hasRecord ? subject : nil, request: requestID),
                .erasingSubject(erased: count)
            )
        default: throw Problem(failed: reply, replica)
        }
    }

    mutating func next(
        after applied: Applied,
        _ phase: Phase,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) throws(Problem) -> QueryStep {
        switch (phase, applied) {
        case (_, .refused(let refusal)): throw Problem(refusal)
        case (.erasingAttempt, .erased(let count)), (.erasingSubject(let count), .erased):
            return finish(count, exchange)
        case (.erasingBatch(let subject, var rest), .erased(let count)):
            rest.erased(count)
            return nextBatch(rest, of: subject, replica)
        case (.persistingCommitIndex(let count), .erased):
            let erasure = Applying(
                exchange: exchange,
                count: count,
                index: replica.appliedIndex,
                deadline: now.advanced(by: Self.longestWait)
            )
            if let response = Self.response(erasure, replica, at: now) { return .respond(response) }
            applying.append(erasure)
            return .wait
        default: fatalError("invariant broken: an erasure was applied as \(applied)")
        }
    }

    /// The erasures that all members have applied, or whose wait is over by `time`.
    mutating func takeFinished(_ replica: borrowing ReplicaNode, at time: Instant) -> [(
        Exchange, Response
    )] {
        let finished = applying.compactMap { erasure in
            Self.response(erasure, replica, at: time).map { (erasure.exchange, $0) }
        }
        applying.removeAll { erasure in finished.contains { $0.0 === erasure.exchange } }
        return finished
    }

    private func nextBatch(
        _ erasure: SubjectErasure,
        of subject: String,
        _ replica: borrowing ReplicaNode
    ) -> QueryStep {
        var rest = erasure
        if let batch = rest.next(as: requestID) {
            return commit(batch, .erasingBatch(subject: subject, rest: rest))
        }
        return .read(
            .subject(subject, at: replica.machine.time),
            for: .erasure(.readingSubject(subject, erased: rest.count)),
            isCurrent: true
        )
    }

    private func finish(_ count: UInt32, _ exchange: Exchange) -> QueryStep {
        audit.erased(count, attempt: exchange.attempt, by: exchange.client?.name)
        // A commit index reaches the disk only with a later entry. Without one, a restart would show the data again.
        return commit(Erasure([], request: requestID), .persistingCommitIndex(erased: count))
    }

    private func commit(_ erasure: Erasure, _ phase: Phase) -> QueryStep {
        .commit(.erase(erasure), for: .erasure(phase))
    }

    private static func response(
        _ erasure: Applying,
        _ replica: borrowing ReplicaNode,
        at time: Instant
    ) -> Response? {
        let behind = replica.members(behind: erasure.index).map { String($0.number) }
        guard behind.isEmpty || erasure.deadline <= time else { return nil }
        let list = behind.isEmpty ? "" : #","behind":[\#(behind.joined(separator: ","))]"#
        return .json(Array(#"{"erased":\#(erasure.count)\#(list)}"#.utf8))
    }
}
