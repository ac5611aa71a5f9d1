import HTTP
import Requests
import Verification

/// What a request that is not about one attempt needs next.
enum QueryStep {
    /// With `isCurrent`, the local state is known to be new enough.
    case read(Query, for: QueryPurpose, isCurrent: Bool = false, maxWait: Duration? = nil)
    case commit(Command, for: QueryPurpose)
    case respond(Response)
    /// The replica or a component will continue it.
    case wait
    case streamEnded
    /// These two end the search for the attempt of a call at a platform's fixed URL.
    case foundAttempt(AttemptID?)
    case holdCall(Unavailability)
    /// The wait of a reader of one attempt is over.
    case showAttempt(AttemptID)
}

/// What the result of a read or a commit is for.
enum QueryPurpose {
    case attemptOfCall(mayBeStale: Bool)
    case search(AttemptSearch)
    case subject(String, isUnlocked: Bool = false, liftsFraudLock: Bool = false)
    /// Finds out which locks an unlock is about to end.
    case unlock(String)
    case evidence
    case summary
    case clock(LogTime)
    case page(FeedRequest)
    case stream(FeedStream)
    case erasure(Erasures.Phase)
}
