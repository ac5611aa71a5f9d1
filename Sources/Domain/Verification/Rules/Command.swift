/// What an entry of the log asks of the state machine.
///
/// Large cases are indirect, here and in the results, so that passing one on copies a pointer.
package enum Command: Hashable, Sendable {
    indirect case open(OpenAttempt)
    indirect case callback(Callback)
    /// A flow's definition, named by its digest; the same again changes nothing.
    indirect case defineFlow(FlowDefinition)
    /// Repeats that nodes answered from their own state, counted there and reported in batches.
    case repeats(RepeatBatch)
    /// Carries nothing but its time, so that deadlines pass when there is no traffic.
    case tick
    /// How long attempts are kept from now on.
    case settings(RetentionSettings)
    /// Lets a data directory stand for a node; moves nothing in this state machine.
    case readmit(Readmission)
    /// What most replicas had come to at an earlier entry, for each to compare with its own; and the
    /// next mark. `nil` if there is nothing to compare yet.
    case checkDigest(DigestMark?)
    /// Gives the feed its origin, unless it has one.
    case feedOrigin(UInt64)
    case unlock(Unlock)
    case webhook(WebhookCommand)
    /// Replaces a node's public keys for cosignatures.
    case cosigner(Cosigner)
    indirect case dial(DialCommand)
    case erase(Erasure)
    indirect case clock(ClockCommand)

    /// The lowest level that has this command, and its format version.
    package var level: FeatureLevel {
        switch self {
        case .open(let open): open.level
        case .callback(let callback): callback.level
        case .defineFlow(let flow): flow.level
        case .repeats, .tick, .settings, .readmit, .checkDigest: .one
        case .feedOrigin, .webhook, .cosigner: .two
        case .unlock(let unlock): unlock.key == nil ? .two : .eleven
        case .dial(let command): command.level
        case .clock: .six
        case .erase(let erasure): erasure.liftsProtections ? .four : .three
        }
    }
}
