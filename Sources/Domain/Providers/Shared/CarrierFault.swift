/// Why a carrier has refused a call, in words that may be logged.
///
/// `verdict carrier test` chooses its advice by the words "credentials" and "caller ID".
struct CarrierFault: Sendable {
    let meaning: String
    /// It is about the destination, so no other carrier may try.
    let isFinal: Bool

    init(_ meaning: String, isFinal: Bool = false) {
        (self.meaning, self.isFinal) = (meaning, isFinal)
    }

    static let credentials = Self("the credentials were refused")
    static let permission = Self("the credentials may not place calls for this account")
    static let unknownAccount = Self("the account in the credentials was not found")
    static let inactive = Self("the account is inactive or suspended")
    static let voiceDisabled = Self("calls are disabled for the account")
    static let trial = Self("a trial or restricted account must be upgraded for this call")
    static let restricted = Self("the account's status or settings do not allow the call")
    static let balance = Self("the account's balance is too low")
    static let capacity = Self("the account is at its limit of calls")
    static let callerID = Self("the caller ID is invalid or not verified for the account")
    static let application = Self("the application is unknown or disabled")
    static let callbackURL = Self("the callback URL was refused; check the node's public origin")
    static let option = Self("an option of the call was refused")

    static let invalidNumber = Self("the number is invalid or cannot be reached", isFinal: true)
    static let blockedNumber = Self("the carrier blocks calls to the number", isFinal: true)
    static let blockedNumberOrProfile = Self(
        "the number is blocked, or the account lacks the approved business profile that calls to +1 need",
        isFinal: true
    )
    static let blockedRegion = Self("the account may not call this country or range", isFinal: true)
}
