/// One call, as its platform knows it.
struct Call: Hashable {
    var attempt: Int?
    /// The document that it is playing.
    var page: Page?
    /// Verdict has placed it, and nobody has picked up yet.
    var isRinging = false
    var hasEnded = false
    /// Its digits while it is held, until they are committed.
    var held: Witness.Entry?
    var lastRequest: PlatformRequest?
    /// The request whose response waits for the checker.
    var awaited: PlatformRequest?

    var isOnTheLine: Bool {
        !hasEnded && (page?.next != nil || page?.gather != nil || awaited != nil)
    }

    mutating func end() { (hasEnded, isRinging, page) = (true, false, nil) }
}

/// A signed request of Twilio's.
struct PlatformRequest: Hashable {
    var call: Int
    /// `nil` for the fixed URL.
    var attempt: Int?
    var query = ""
    var form: [[String]] = []
    /// Stands for the platforms that do not say whether `#` has ended an entry.
    var hidesTerminator = false

    static func voice(_ call: Int, of attempt: Int?, query: String, digits: String? = nil) -> Self {
        let form = [["CallStatus", "in-progress"]] + (digits.map { [["Digits", $0]] } ?? [])
        return Self(call: call, attempt: attempt, query: query, form: form)
    }

    static func status(_ status: String, _ call: Int, of attempt: Int?, query: String) -> Self {
        let form = [["CallStatus", status], ["CallbackSource", "call-progress-events"]]
        return Self(call: call, attempt: attempt, query: query, form: form)
    }
}
