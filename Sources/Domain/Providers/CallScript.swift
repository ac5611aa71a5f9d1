package import Verification

/// What a call does next, in terms that every platform's language can express.
package struct CallScript: Sendable {
    package struct Gather: Sendable {
        var digits: UInt8
        /// Set if `#` may end the entry after this many digits.
        var minDigits: UInt8?
        /// Seconds to wait for each key; `nil` for the platform's default.
        var timeout: UInt8?
        /// The code has `*` or `#`, so no key may end the entry.
        var takesSymbols: Bool
        /// Keys that are a whole entry too, however many digits are asked for.
        var singleKeys: [String]
        /// A key cuts it short; `nil` if the verbs before the gather must be heard to their end.
        var prompt: Speech?
        /// Where the digits go.
        var action: String
    }

    package enum Verb: Sendable {
        case say(Speech)
        case pause(seconds: UInt8)
        /// Plays the tones of keys; `w` is a pause of half a second.
        case sendDigits(String)
        /// The verbs after it run if no key is pressed.
        case gather(Gather)
        /// Requests one of Verdict's URLs.
        case next(String)
        /// Sends the call to the target of its outcome.
        case leave(String)
        case hangup
    }

    var verbs: [Verb] = []
    var call = ""
    var attempt: AttemptID?
    /// What became of this call, for a platform that returns it: the attempt's state, `turned_away` or `error`.
    package var result = ""
    /// A fraud report is the reason for that result.
    var isFraud = false
    /// Where a platform without status callbacks reports a hang-up.
    package var statusURL = ""
    /// For a platform that takes its credentials for Verdict's URLs from the document.
    package var password = ""
    /// The URL at another node for each of Verdict's URLs, for a platform that takes its fallback from the document.
    package var fallbackURLs: [String: String] = [:]
    /// The flow names no language, so a platform may speak as its application is set up.
    package var inheritsLanguage = false
    /// The label of the platform's speech credential; empty for none.
    package var speechLabel = ""
}

extension CallScript {
    package init(_ verbs: [Verb], call: String) { self.init(verbs: verbs, call: call) }
}

extension CallScript.Gather {
    package init(
        digits: UInt8,
        minDigits: UInt8? = nil,
        agentKey: String?,
        prompt: Speech?,
        action: String
    ) {
        self.init(
            digits: digits,
            minDigits: minDigits,
            takesSymbols: false,
            singleKeys: agentKey.map { [$0] } ?? [],
            prompt: prompt,
            action: action
        )
    }
}
