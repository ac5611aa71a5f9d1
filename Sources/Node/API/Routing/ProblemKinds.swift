package import HTTP
internal import Raft
package import Replica
internal import Requests
package import Verification

extension Problem.Kind {
    static let invalid = Self("invalid-request", 400, "The request is not valid")
    static let unauthenticated = Self("unauthenticated", 401, "Authentication is needed")
    static let forbidden = Self("forbidden", 403, "Not allowed")
    static let badSignature = Self("bad-signature", 403, "The signature does not hold")
    static let unknownRoute = Self("unknown-route", 404, "No such route")
    static let unknownProvider = Self("unknown-provider", 404, "No such provider")
    static let unknownAttempt = Self("unknown-attempt", 404, "No such attempt")
    static let unknownBackup = Self("unknown-backup", 404, "No such backup")
    package static let unknownWebhook = Self("unknown-webhook", 404, "No such webhook")
    static let wrongMethod = Self("wrong-method", 405, "The route has other methods")
    static let requestTimedOut = Self("request-timed-out", 408, "The request was too slow")
    static let openedDifferently = Self("opened-differently", 409, "Opened with another meaning")
    static let notLeader = Self("not-leader", 409, "This node does not lead")
    static let detailsRemoved = Self("details-removed", 410, "Decided long ago")
    static let cursorForgotten = Self("cursor-forgotten", 410, "The cursor is too old")
    static let tooOld = Self("too-old", 410, "The ID is too old")
    static let subjectLocked = Self("subject-locked", 429, "The subject is locked")
    static let attemptLimit = Self("attempt-limit", 429, "Too many attempts for this subject")
    static let callInUse = Self("call-in-use", 409, "The call belongs to another attempt")
    static let destinationNotAllowed = Self(
        "destination-not-allowed",
        403,
        "The number may not be called"
    )
    static let dialLimit = Self("dial-limit", 429, "Too many calls")
    static let dialConflict = Self("dial-conflict", 409, "The attempt cannot be called again now")
    static let attemptOpen = Self("attempt-open", 409, "An attempt is still open")
    static let notWaiting = Self("not-waiting", 409, "The node does not wait to be let in")
    static let otherNode = Self("other-node", 409, "Another node has to be asked")
    static let stateNeeded = Self("state-needed", 409, "This node's state is needed")
    static let upgradeNotFinished = Self("upgrade-not-finished", 409, "The upgrade is not finished")
    static let upgradeRefused = Self("upgrade-refused", 409, "Not every node supports the level")
    static let notDecided = Self("not-decided", 409, "The attempt has no outcome yet")
    static let noEvidence = Self("no-evidence", 409, "There is no evidence")
    package static let unknownMember = Self("unknown-member", 404, "No such member")
    package static let memberRefused = Self(
        "member-refused",
        409,
        "The change of members is refused"
    )
    package static let memberUnreachable = Self(
        "member-unreachable",
        409,
        "The node does not answer"
    )
    package static let changePending = Self("change-pending", 409, "Another change is in progress")
    package static let notCaughtUp = Self("not-caught-up", 409, "The learner has not caught up")
    static let tooLarge = Self("too-large", 413, "The request is too large")
    static let unsupportedType = Self("unsupported-type", 415, "Unsupported content type")
    static let mismatched = Self("mismatched", 422, "The key was used with another meaning")
    static let tooManyCalls = Self("too-many-calls", 429, "Too many calls for this attempt")
    static let tooManyCallbacks = Self(
        "too-many-callbacks",
        429,
        "Too many callbacks for this attempt"
    )
    static let tooManyBytes = Self("too-many-bytes", 429, "Too much recorded for this attempt")
    static let overloaded = Self("overloaded", 503, "Too much waits already")
    static let noQuorum = Self("no-quorum", 503, "No majority can be reached")
    static let notHandedOver = Self("not-handed-over", 503, "Leadership was not handed over")
    static let undecidedInTime = Self("undecided-in-time", 503, "Not committed in time")
    static let stopping = Self("stopping", 503, "This node is stopping")
    static let intakeFull = Self("intake-full", 503, "This node's intake is full")
    static let diskStalled = Self("disk-stalled", 503, "This node's disk does not answer")
    static let quarantined = Self("quarantined", 503, "This node's state is not to be trusted")
    static let notAdmitted = Self("not-admitted", 503, "This node takes no part")
    static let flowNotReady = Self("flow-not-ready", 503, "The flow is not in the log yet")
    static let noBackupNow = Self("no-backup-now", 503, "No backup can be taken here now")
    static let noSigningKey = Self("no-signing-key", 503, "This node cannot sign the proof")
    static let tooManyAttempts = Self("too-many-attempts", 507, "No room for another attempt")
    static let tooManyFlows = Self("too-many-flows", 507, "No room for another flow")
    static let diskFull = Self("disk-full", 507, "The disks are full")
    /// A message that the parser refused; its status is the parser's, this one stands for most.
    static let malformed = Self("malformed-message", 400, "The message is refused")

    /// Every kind, for the documentation to be held against.
    package static let all: [Self] = [
        invalid, unauthenticated, forbidden, badSignature, unknownRoute, unknownProvider,
        cursorForgotten,
        unknownWebhook,
        unknownAttempt, wrongMethod, requestTimedOut, openedDifferently, notLeader, notWaiting,
        otherNode, detailsRemoved, tooOld, tooLarge, unsupportedType, mismatched, tooManyCalls,
        tooManyCallbacks, tooManyBytes, overloaded, noQuorum, undecidedInTime, stopping,
        diskStalled, quarantined, notAdmitted, flowNotReady, tooManyAttempts, tooManyFlows,
        diskFull, intakeFull, unknownBackup, noBackupNow, notHandedOver, stateNeeded, malformed,
        upgradeNotFinished, upgradeRefused, noSigningKey, subjectLocked, notDecided, noEvidence,
        unknownMember, memberRefused, memberUnreachable, changePending, notCaughtUp, attemptLimit,
        callInUse, destinationNotAllowed, dialLimit, dialConflict, attemptOpen,
    ]
}

// One constructor a case, so that the same fault reads the same wherever it is found.
extension Problem {
    package static func invalid(field: String, _ detail: String) -> Problem {
        var problem = Problem(.invalid, detail)
        problem.field = field
        return problem
    }

    static var unlockWithoutClient: Problem {
        Problem(
            .invalid,
            "the client has closed its side of the connection, so nothing was unlocked; keep it open until the response"
        )
    }

    /// Invalid by this node's configuration.
    static func notConfigured(field: String, _ detail: String) -> Problem {
        var problem = invalid(field: field, detail)
        problem.doubt = .configuration
        return problem
    }

    /// A message that is not HTTP as this server takes it; the status is the parser's.
    package init(_ error: MessageError) {
        guard error.status != Kind.tooLarge.status else {
            self.init(.tooLarge, error.reason)
            return
        }
        self.init(Kind(Kind.malformed.name, error.status, Kind.malformed.title), error.reason)
    }

    /// A peer that was too slow with its request.
    package static let requestTimedOut = Problem(
        .requestTimedOut,
        "the request did not arrive in time"
    )

    /// No token, or one that is not known.
    package static func unauthenticated(tokenGiven: Bool) -> Problem {
        var problem = Problem(
            .unauthenticated,
            tokenGiven
                ? "the bearer token is not known"
                : "this route needs a bearer token in the Authorization header"
        )
        let error = tokenGiven ? ", error=\"invalid_token\"" : ""
        problem.headers = [
            Header(name: "WWW-Authenticate", value: "Bearer realm=\"verdict\"\(error)")
        ]
        return problem
    }

    /// The same 401 with a second challenge, for senders that have only a user name and a password.
    var offeringBasic: Problem {
        var problem = self
        problem.detail += "; with Basic credentials, the token is the password"
        problem.headers.append(Header(name: "WWW-Authenticate", value: "Basic realm=\"verdict\""))
        return problem
    }

    package static func expired(_ client: String, at time: WallTime) -> Problem {
        var problem = unauthenticated(tokenGiven: true)
        problem.detail =
            "the token of the client \(client) expired at \(RFC3339.string(milliseconds: time.milliseconds))"
        return problem
    }

    package static let forbiddenFlow = Problem(
        .forbidden,
        "the client may not use the attempt's flow"
    )

    static let forbiddenDefaultFlow = Problem(
        .forbidden,
        "flow is missing, so the flow default was taken, which the client may not use; name a flow in the body"
    )

    package static func forbidden(needs scope: String) -> Problem {
        var problem = Problem(.forbidden, "the token lacks the scope \(scope)")
        problem.headers = [
            Header(
                name: "WWW-Authenticate",
                value: "Bearer realm=\"verdict\", error=\"insufficient_scope\", "
                    + "scope=\"\(scope)\""
            )
        ]
        return problem
    }

    /// A platform's callback whose signature is missing or wrong; `detail` must not quote it.
    package static func badSignature(_ detail: String) -> Problem {
        Problem(.badSignature, detail)
    }

    static let cancelRoute =
        #"cancel an attempt with POST /v1/attempts/ID/callbacks and {"event":"cancel"}"#
    static let mainRoutes =
        "open an attempt with PUT /v1/attempts/ID, and report to POST /v1/attempts/ID/callbacks"

    package static let unknownRoute = Problem(
        .unknownRoute,
        "no route matches the path; \(mainRoutes); health checks use GET /readyz"
    )
    package static let unknownProvider = Problem(
        .unknownProvider,
        "no provider of this name is configured; JSON callbacks go to POST /v1/attempts/ID/callbacks"
    )
    package static let unknownAttempt = Problem(
        .unknownAttempt,
        "the attempt was never opened, or was deleted after its retention period; a callback does not open an attempt"
    )

    static func callbackBeforeOpen(isCancel: Bool) -> Problem {
        var problem = unknownAttempt
        problem.detail +=
            isCancel
            ? "; a delayed open can still place its call, so open this ID without dial, and then cancel again"
            : "; nothing was recorded, so send this again after the open"
        return problem
    }

    package static func wrongMethod(allow: String) -> Problem {
        var problem = Problem(.wrongMethod, "the route allows \(allow)")
        problem.headers = [Header(name: "Allow", value: allow)]
        return problem
    }

    package static func openedDifferently(differs: [String]) -> Problem {
        var problem = Problem(
            .openedDifferently,
            "the attempt was already opened with different values; it is unchanged"
                + "; go on with that attempt if it is the same verification, or else use another ID"
        )
        problem.differs = differs
        return problem
    }

    /// The key came before with another meaning; recorded, and nothing moved.
    package static func mismatched(differs: [String]) -> Problem {
        var problem = Problem(
            .mismatched,
            "this call, event and sequence, or this Idempotency-Key, came before with other content; "
                + "the first callback stands, so give a new one its own sequence or key"
        )
        problem.differs = differs
        return problem
    }

    package static func tooLarge(_ detail: String) -> Problem { Problem(.tooLarge, detail) }

    package static func unsupportedType(expected: String, in headers: Headers) -> Problem {
        let values = headers.all("content-type")
        // A proxy may have joined two headers into one.
        let isRepeated = values.count > 1 || values.contains { $0.contains(",") }
        let fault =
            values.isEmpty
            ? "is missing" : isRepeated ? "is given more than once" : "names another type"
        return Problem(
            .unsupportedType,
            "the header Content-Type \(fault); send it once, as \(expected)"
        )
    }

    package static func overloaded(retryAfter: UInt32) -> Problem {
        busy(
            .overloaded,
            "the node has too many pending requests; retry later",
            retryAfter,
            leader: nil
        )
    }

    static var tooManyReads: Problem {
        var problem = overloaded(retryAfter: 1)
        problem.detail =
            "too many searches, feed pages and exports are queued at this node; retry later"
        return problem
    }

    static func tooManyWaiting(limit: Int, isShare: Bool) -> Problem {
        var problem = overloaded(retryAfter: 1)
        problem.detail =
            (isShare
                ? "a client that is limited to flows may take only half of the free places for waiting requests"
                : "the node has reached its limit of waiting requests and streams")
            + "; try another node, or raise limits.waiting_requests"
        problem.limit = limit
        return problem
    }

    package static func cursorForgotten(field: String, oldest: UInt64) -> Problem {
        var problem = Problem(
            .cursorForgotten,
            "the outcomes after the cursor were deleted after their retention period; the feed now starts at \(oldest)"
        )
        problem.field = field
        problem.oldest = oldest
        return problem
    }

    package static func noQuorum(retryAfter: UInt32, leader: UInt32? = nil) -> Problem {
        busy(
            .noQuorum,
            "a write may still be committed; repeat the request unchanged at any node until a majority is back",
            retryAfter,
            leader: leader
        )
    }

    /// The node that was to lead did not take over in time; all is as it was.
    package static func notHandedOver(to node: UInt32, leader: UInt32?) -> Problem {
        busy(
            .notHandedOver,
            "node \(node) did not become leader: it is unreachable or behind, or its disk is stalled or full",
            1,
            leader: leader
        )
    }

    /// Held as long as a request may be; it may still be committed, and asking again is harmless.
    package static func undecidedInTime(retryAfter: UInt32, leader: UInt32? = nil) -> Problem {
        busy(
            .undecidedInTime,
            "the request may still be committed; send it again with the same key",
            retryAfter,
            leader: leader
        )
    }

    static var noChecker: Problem {
        busy(
            .undecidedInTime,
            "this node lacks the flow's checker, or cannot reach it; send the digits to another node",
            1,
            leader: nil
        )
    }

    /// The attempt's record did not come from this node's disk.
    static var stillReading: Problem {
        var problem = recordUnread(retryAfter: 1)
        problem.detail =
            "the wait limit has passed before the data files were read; send the request to this node again, which continues from there"
        return problem
    }

    package static func recordUnread(retryAfter: UInt32) -> Problem {
        busy(
            .undecidedInTime,
            "this node cannot read the attempt's record: its disk is slow or its state is corrupt; try another node",
            retryAfter,
            leader: nil
        )
    }

    /// Nothing is wrong with the cluster, but this node learns late what it decides.
    package static func behind(retryAfter: UInt32, leader: UInt32?) -> Problem {
        busy(
            .undecidedInTime,
            "this node is behind and is catching up; try another node",
            retryAfter,
            leader: leader
        )
    }

    package static func stopping(retryAfter: UInt32) -> Problem {
        busy(.stopping, "the node is stopping; try another node", retryAfter, leader: nil)
    }

    /// A write has been under way for so long that the disk may hang.
    package static func diskStalled(retryAfter: UInt32) -> Problem {
        busy(
            .diskStalled,
            "a disk write has stalled on this node; try another node",
            retryAfter,
            leader: nil
        )
    }

    /// No majority can be reached, and as much waits for one as may.
    package static func intakeFull(retryAfter: UInt32, leader: UInt32?) -> Problem {
        busy(
            .intakeFull,
            "no majority of the nodes can be reached, and this node's intake is full; retry later or try another node",
            retryAfter,
            leader: leader
        )
    }

    /// Asked of a node that does not lead something which only the leader can do.
    package static func notLeader(leader: UInt32?) -> Problem {
        var problem = Problem(.notLeader, "only the leader can do this")
        problem.leader = leader
        return problem
    }

    /// There is no room for new attempts, or for anything: on this node alone, or on most.
    package static func diskFull(retryAfter: UInt32, leader: UInt32?, isOwn: Bool) -> Problem {
        busy(
            .diskFull,
            isOwn
                ? "this node's disk is full; it still answers for decided attempts; try another node"
                : "the disks of most nodes are full; they still answer for decided attempts; free disk space",
            retryAfter,
            leader: leader
        )
    }

    static func memoryFull(retryAfter: UInt32, leader: UInt32?) -> Problem {
        busy(
            .tooManyAttempts,
            "open attempts have used up their memory; retry when some are decided, "
                + "or raise state.open_mib and restart each node",
            retryAfter,
            leader: leader
        )
    }

    /// It shares the type of `notWaiting`, because the list of types in responses cannot grow.
    static func alreadyFounded(exclusion: String?) -> Problem {
        Problem(
            .notWaiting,
            exclusion.map { "nothing was changed, because a node has data: \($0)" }
                ?? "the cluster is founded already, so nothing was changed"
        )
    }

    /// Nobody whom this node refused waits to be let in for that node.
    package static func notWaiting(_ node: UInt32) -> Problem {
        Problem(
            .notWaiting,
            "this node has not refused node \(node); if node \(node) is healthy, no action is needed; "
                + "otherwise start it and ask a node that refuses it"
        )
    }

    /// Letting a directory in takes a majority that does not need it.
    package static func cannotReadmit(_ node: UInt32, _ there: Int, of needed: Int) -> Problem {
        busy(
            .noQuorum,
            "readmitting node \(node) needs \(needed) other nodes with complete logs, and \(there) can be reached; "
                + "if no more are available, put back its original data directory, or run verdict recover on the node with the newest log",
            5,
            leader: nil
        )
    }

    package static let unknownBackup = Problem(
        .unknownBackup,
        "this node has no backup of this name: it was not started here, has finished, or has timed out"
    )

    /// The backup is there, and what is asked of it is not.
    package static let notInBackup = Problem(
        .unknownBackup,
        "the backup is not ready yet, or has no such chunk"
    )

    package static func noBackupNow(_ reason: String) -> Problem {
        busy(.noBackupNow, "\(reason); try another node", 5, leader: nil)
    }

    package static func upgradeNotFinished(_ level: FeatureLevel) -> Problem {
        Problem(
            .upgradeNotFinished,
            "this needs feature level \(level); upgrade every node, then run verdict upgrade finish"
        )
    }

    static var reasonNeedsUpgrade: Problem {
        var problem = Problem(
            .upgradeNotFinished,
            "only an attempt that was opened after verdict upgrade finish can record a reason; without it, the outcome counts no guess and reports no fraud"
        )
        problem.field = "reason"
        return problem
    }

    package static func upgradeRefused(by blockers: [UpgradeBlocker], level: FeatureLevel)
        -> Problem
    {
        let reasons = blockers.map { blocker in
            "node \(blocker.node.number) "
                + (blocker.release.map { "runs \($0.version), which supports level \($0.level)" }
                    ?? "cannot be reached")
        }
        return Problem(
            .upgradeRefused,
            "level \(level) was not activated: \(reasons.joined(separator: "; ")); "
                + "run the new release on every node, then try again"
        )
    }

    static let noSigningKey = busy(
        .noSigningKey,
        "the redirect needs a proof; add signing_keys to this node's secrets file, or try another node",
        5,
        leader: nil
    )

    package static func otherNode(_ node: UInt32) -> Problem {
        Problem(.otherNode, "send this request to node \(node)")
    }

    /// The node is to build its state anew, and has to keep it.
    package init(_ refusal: RebuildRefusal) {
        switch refusal {
        case .isAlone:
            self.init(
                .stateNeeded,
                "a single-node cluster has no peer to rebuild from; if the state is wrong, restore a backup"
            )
        case .isNeeded(let serving, let needed):
            self.init(
                .stateNeeded,
                "\(serving) of the other nodes are serving, and a rebuild needs \(needed); "
                    + "retry when verdict status shows them healthy"
            )
        }
    }

    /// The digest of this node's state was not the one agreed.
    package static func quarantined(isRebuilding: Bool) -> Problem {
        busy(
            .quarantined,
            isRebuilding
                ? "the node is rebuilding its state; try another node"
                : "the node's state has diverged, so it is not serving; try another node",
            1,
            leader: nil
        )
    }

    /// The node catches up, or the cluster does not count on its data directory.
    package static func notAdmitted(_ detail: String) -> Problem {
        busy(.notAdmitted, detail, 5, leader: nil)
    }

    private static func busy(
        _ kind: Kind,
        _ detail: String,
        _ retryAfter: UInt32,
        leader: UInt32?
    ) -> Problem {
        var problem = Problem(kind, detail)
        problem.retryAfter = retryAfter
        problem.leader = leader
        return problem
    }

    /// A command that stands in the log but was not carried out.
    ///
    /// `time` is the log's, from which the wait for a limit is counted.
    package init(_ refusal: Refusal, at time: LogTime = LogTime(milliseconds: 0)) {
        switch refusal {
        case .unknownAttempt: self = .unknownAttempt
        case .unknownFlow:
            self = .busy(
                .flowNotReady,
                "the flow's definition is not in the log yet; retry",
                1,
                leader: nil
            )
        case .openedDifferently(let differs): self = .openedDifferently(differs: differs)
        case .tooManyAttempts(let limit):
            self = .bound(.tooManyAttempts, "the cluster has reached its limit of attempts", limit)
        case .tooManyCalls(let limit):
            self = .bound(.tooManyCalls, "the attempt has reached its limit of calls", limit)
        case .tooManyCallbacks(let limit):
            self = .bound(
                .tooManyCallbacks,
                "the attempt has reached its limit of callbacks",
                limit
            )
        case .tooManyBytes(let limit):
            self = .bound(.tooManyBytes, "the attempt has reached its size limit", limit)
        case .tooManyFlows(let limit):
            self = .bound(.tooManyFlows, "the log has reached its limit of flow definitions", limit)
        case .detailsRemoved:
            self.init(
                .detailsRemoved,
                "the attempt's details were removed after the retention period, or erased; read its outcome with GET"
            )
        case .subjectLocked(let lock): self.init(lock, at: time)
        case .attemptLimit(let window, let end): self.init(window, endingAt: end, at: time)
        case .dialLimit(let limit, let end): self.init(limit, endingAt: end, at: time)
        case .dialConflict(let conflict): self.init(conflict)
        case .attemptOpen:
            self.init(
                .attemptOpen,
                "only decided attempts can be erased; cancel the open one or wait for its outcome, then repeat"
            )
        case .callInUse:
            self.init(
                .callInUse,
                "an open attempt of another client and flow has named this call; wait for its outcome, or leave call out"
            )
            field = "call"
        case .tooOld:
            self.init(
                .tooOld,
                "the time in the ID is older than the retention period; use a new ID"
            )
        }
    }

    private static func bound(_ kind: Kind, _ detail: String, _ limit: Int) -> Problem {
        var problem = Problem(kind, detail)
        problem.limit = limit
        return problem
    }
}
