/// What the explorer checks after every event; docs/concepts.md has the promises in words.
package enum Rule: String, CaseIterable, Sendable {
    // The right caller.
    case unearnedTarget = "a call is sent to the verified target without having earned it"
    case twoVerifiedCalls = "two calls are sent to the verified target"
    case otherAttempt =
        "the fixed URL serves another attempt than the newest one that named the call"
    // The right words.
    case unpromptedKey = "a key counts although it answers no prompt, or comes from a machine"
    case interruptiblePrompt = "a key can cut the prompt short"
    case unentitledCall = "a call that is not entitled hears the request or the code"
    // The truth.
    case toldPassed = "a caller is told that they passed, and did not"
    case toldFailed = "a caller is told that they failed, and their entry verifies the attempt"
    // Guesses.
    case tooManyGuesses = "more wrong codes in a row are compared than the subject's limit allows"
    case lateGuesses = "the timeline tells a right late guess from any number of wrong ones"
    case guessesByOpen = "a repeated open tells another client whether it has the right code"
    // Fraud reports.
    case reportNotSent = "a fraud report is not in the attempt and exactly one alert"
    case reasonMissing = "the feed does not say that a fraud report decided the attempt"
    case reportNotAcknowledged = "a caller who reports fraud does not hear that it was received"
    case verifiedAfterReport =
        "a key or a code verifies a subject who is locked after a fraud report"
    // An end.
    case endlessCall = "a call does not end"
    case silentEnd = "a person's call ends without a word"
    // The way to an agent.
    case transferDecides = "a transfer to the agent uses a try, or leads to an outcome"
    case transferNotRecorded = "a transfer to the agent is not in the timeline"
    // A checker.
    case verifiedWithoutRight = "an entry verifies without a timely `right` from the checker"
    case verdictIgnored = "a timely verdict of the checker does not count"
    case failedCheckCosts =
        "an entry that was not found wrong uses a try, counts against the subject or decides"
    case tooManyChecks = "the checker gets more than tries + 3 requests about an attempt"
    case unreservedCheck = "more entries are being checked than there are tries or guesses left"
    case needlessCheck =
        "the checker is asked about a decided attempt, a locked subject or an answered entry"
    case pinInURL = "a hold's URL has the digest of a PIN"
    // Exactly once.
    case outcomeChanged = "an outcome changes"
    case retryDiffers = "a retry gets other bytes"
}
