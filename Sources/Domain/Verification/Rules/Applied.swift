/// Why a command was not carried out.
///
/// It stands in the log but moved nothing.
package enum Refusal: Hashable, Sendable {
    case unknownAttempt
    /// The open names a flow definition that the log does not have; propose it first.
    case unknownFlow
    /// The attempt exists with another meaning; the fields that differ, sorted.
    case openedDifferently(differs: [String])
    case tooManyAttempts(limit: Int)
    case tooManyCalls(limit: Int)
    case tooManyCallbacks(limit: Int)
    case tooManyBytes(limit: Int)
    case tooManyFlows(limit: Int)
    /// Decided so long ago that only its outcome is still known; it cannot be opened again.
    case detailsRemoved
    /// The ID carries a time before which all is forgotten.
    case tooOld
    case subjectLocked(SubjectLock)
    /// The subject has had as many attempts of the flow as it may have until this time.
    case attemptLimit(FlowLimits.Window, until: LogTime)
    /// An open attempt of another client and flow has named the call.
    case callInUse
    /// No further call may be asked for until this time.
    case dialLimit(DialLimit, until: LogTime)
    case dialConflict(DialConflict)
    /// Only a decided attempt can be erased.
    case attemptOpen
}

/// The result of applying one command.
package enum Applied: Hashable, Sendable {
    /// Opened, or opened before with the same meaning (`isNew` false).
    indirect case opened(isNew: Bool, AttemptView)
    indirect case decided(Decision)
    case flowDefined(FlowDigest)
    /// Another call was asked for, now or earlier under the same key.
    case dialled(isNew: Bool, dial: UInt8)
    /// The node that proposed these digits may ask the checker once.
    indirect case reserved(CheckPermit)
    /// Another request about these digits has no result yet.
    case beingChecked
    /// Attempts that had not been erased before.
    case erased(count: UInt32)
    case refused(Refusal)
    /// Ticks, batches of repeats, and settings.
    case noted
}
