/// A response of Verdict, in terms that all platforms share.
package struct CallDocument: Sendable {
    package struct Speech: Hashable, Sendable {
        package var text: String
        /// A BCP 47 tag.
        package var language: String?
        package var voice: String?
        /// `text` is the URL of a recording.
        package var isRecording = false

        package init(text: String, language: String? = nil, voice: String? = nil) {
            (self.text, self.language, self.voice) = (text, language, voice)
        }

        static func recording(_ url: String?) -> Speech {
            var speech = Speech(text: url ?? "")
            speech.isRecording = true
            return speech
        }
    }

    package struct Gather: Hashable, Sendable {
        package var prompts: [Speech]
        /// The entry ends after this many keys.
        package var maxDigits: Int
        /// A shorter entry counts as silence, unless it is one of `singleKeys`.
        var minDigits = 1
        /// Whether `#` ends the entry and is left out of it.
        package var endsAtHash: Bool
        package var action: CallLink
        /// Where the platform has a grammar: the keys that are an entry alone.
        var singleKeys: [String] = []
        /// The platform requests `action` after silence too; otherwise the next step runs.
        package var postsSilence = false
        /// How long to wait for each key; `nil` for the platform's default.
        package var timeoutSeconds: Int?
        /// How many of the first `prompts` the player has played before the gather.
        package var heardPrompts = 0

        /// What the platform collects of the keys that the caller presses.
        package func entry(of keys: String) -> String {
            let entry = String(keys.prefix { !endsAtHash || $0 != "#" }.prefix(maxDigits))
            return entry.count >= minDigits || singleKeys.contains(entry) ? entry : ""
        }
    }

    package enum Step: Hashable, Sendable {
        case say(Speech)
        case pause(seconds: Int)
        case sendDigits(String)
        case gather(Gather)
        /// To Verdict's next step, or to the target of the outcome.
        case redirect(CallLink)
        case hangup
        /// A VoiceXML subdialog returns to its calling page; `url` is the outcome's target, or empty.
        case `return`(state: String, url: String)
    }

    /// The call is hung up after the last one.
    package let steps: [Step]
    /// Where a platform without status callbacks reports a hang-up during this document.
    package var hangupLink: CallLink?
    /// The numbers of its attempt's amounts; only responses for Asterisk name them.
    var amounts: String?

    /// Verdict itself never asks for more than 255 seconds.
    private static let maxWaitSeconds = 3600

    /// Refuses numbers that a player could not count to or wait for.
    init(steps: [Step]) throws(DocumentError) {
        for step in steps {
            switch step {
            case .pause(let seconds): try Self.checkWait(seconds, of: "pause")
            case .gather(let gather):
                guard gather.maxDigits >= 0 else {
                    throw DocumentError("the number of digits, \(gather.maxDigits), is negative")
                }
                try Self.checkWait(gather.timeoutSeconds ?? 0, of: "timeout")
            case .say, .sendDigits, .redirect, .hangup, .return: break
            }
        }
        self.steps = steps
    }

    private static func checkWait(_ seconds: Int, of name: String) throws(DocumentError) {
        guard (0...maxWaitSeconds).contains(seconds) else {
            throw DocumentError("a \(name) must be 0 to \(maxWaitSeconds) seconds, is \(seconds)")
        }
    }

    /// The steps with words that only pauses divide, such as a spoken code, joined into one.
    package func joinedSteps(by join: (String, String) -> String) -> [Step] {
        steps.reduce(into: []) { joined, step in
            guard case .say(let more) = step, case .pause? = joined.last,
                case .say(var speech)? = joined.dropLast().last, !speech.isRecording,
                !more.isRecording
            else { return joined.append(step) }
            speech.text = join(speech.text, more.text)
            joined.removeLast(2)
            joined.append(.say(speech))
        }
    }
}

/// Why a platform could not run a document.
package struct DocumentError: Error, CustomStringConvertible {
    package var description: String

    init(_ description: String) { self.description = description }
}

/// A URL, with the credentials that the document gives for it.
package struct CallLink: Hashable, Sendable {
    package var url: CallURL
    /// `user:password`.
    package var credentials: String?
    /// What the document names for the case that `url` fails.
    package var fallbackURL: CallURL?
    package var fallbackCredentials: String?

    package init(_ url: CallURL, credentials: String? = nil) {
        self.url = url
        self.credentials = credentials
    }
}

/// An absolute URL without its fragment, which platforms neither send nor sign.
package struct CallURL: Hashable, Sendable {
    /// Such as `https://voice.example.com`.
    package var origin: String
    /// The path and the query.
    package var target: String

    package init(origin: String, target: String) {
        (self.origin, self.target) = (origin, target)
    }

    package var text: String { origin + target }
    package var path: Substring { target.prefix { $0 != "?" } }
    var query: Substring? { target.contains("?") ? target.dropFirst(path.count + 1) : nil }

    /// Resolves a document's reference as RFC 3986 section 5 does.
    func resolve(_ reference: String?) throws(DocumentError) -> CallURL {
        guard let reference, reference.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw DocumentError("a URL is missing or is not visible ASCII")
        }
        let text = reference.prefix { $0 != "#" }
        let start = text.prefix { $0 != "/" && $0 != "?" }
        if start.contains(":") {
            let rest = text.dropFirst(start.count)
            let authority =
                rest.hasPrefix("//")
                ? 2 + rest.dropFirst(2).prefix { $0 != "/" && $0 != "?" }.count : 0
            return CallURL(
                origin: String(text.prefix(start.count + authority)),
                target: String(rest.dropFirst(authority))
            )
        }
        if text.hasPrefix("//") { return try resolve("\(origin.prefix { $0 != "/" })\(text)") }
        let own = text.prefix { $0 != "?" }
        guard !own.isEmpty else {
            return text.isEmpty ? self : CallURL(origin: origin, target: "\(path)\(text)")
        }
        let given = own.split(separator: "/", omittingEmptySubsequences: false)
        let base = path.split(separator: "/", omittingEmptySubsequences: false)
        var segments = own.hasPrefix("/") ? [] : Array(base.dropLast())
        for segment in given where segment != "." {
            if segment != ".." {
                segments.append(segment)
            } else if segments.count > 1 {
                segments.removeLast()
            }
        }
        if given.last == "." || given.last == ".." { segments.append("") }
        return CallURL(
            origin: origin,
            target: segments.joined(separator: "/") + String(text.dropFirst(own.count))
        )
    }

    /// For platforms that take no relative URLs.
    func absolute(_ reference: String?) throws(DocumentError) -> CallURL {
        guard reference?.prefix(while: { $0 != "/" && $0 != "?" }).contains(":") == true else {
            throw DocumentError("a URL is missing or is not absolute")
        }
        return try resolve(reference)
    }
}
