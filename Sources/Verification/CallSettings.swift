/// An occasion on which a call hears something.
package enum Prompt: UInt8, Hashable, Sendable, CaseIterable {
    /// Asks for the code, or for the confirmation.
    case first = 0
    /// Follows a wrong code, or reminds a caller who waits for a confirmation.
    case retry = 1
    /// Follows an entry that cannot be the code.
    case incomplete = 2
    /// The call has to wait, and the caller can do nothing.
    case hold = 3
    /// The attempt was verified, but not for this call.
    case otherCall = 4
    /// The call cannot go on.
    case error = 5
    /// Reads out the generated code.
    case code = 6
    /// The caller has approved, and there is no target to go to.
    case approved = 7
    /// The caller has reported fraud, and there is no target to go to.
    case fraud = 8
}

/// A text and how it is spoken.
package struct Speech: Hashable, Sendable {
    package var text: String
    /// A BCP 47 tag.
    package var language: String
    /// The platform's name of a voice; empty for its default.
    package var voice: String

    package init(_ text: String, language: String = "en-US", voice: String = "") {
        self.text = text
        self.language = language
        self.voice = voice
    }
}

/// What level 2 adds to a flow definition.
package struct CallSettings: Hashable, Sendable {
    /// One for each `Prompt`, in the order of its raw values.
    private var speeches: [Speech]
    /// How long a gather waits for the next key.
    package var timeoutSeconds: UInt8 = 10
    package var hangsUpOnMachine = false
    /// The fragment of the URLs that lead back to Verdict, without `#`; may be empty.
    package var connectionOverrides = ""
    /// How long a proof is valid after the decision.
    package var proofSeconds: UInt32 = 300
    /// The digits that approve and that report fraud.
    package var approveKey = "1"
    package var fraudKey = "9"
    /// Voices by the name of their platform, sorted; they replace that of a `Speech` in the flow's language.
    package var voices: [Variable] = []

    package init(speech: (Prompt) -> Speech) { speeches = Prompt.allCases.map(speech) }

    package subscript(prompt: Prompt) -> Speech {
        get { speeches[Int(prompt.rawValue)] }
        set { speeches[Int(prompt.rawValue)] = newValue }
    }

    func encode(into bytes: inout [UInt8]) {
        for speech in speeches {
            bytes.append(text: speech.text)
            bytes.append(text: speech.language)
            bytes.append(text: speech.voice)
        }
        bytes.append(timeoutSeconds)
        bytes.append(hangsUpOnMachine ? 1 : 0)
        bytes.append(text: connectionOverrides)
        bytes.append(varint: UInt64(proofSeconds))
        bytes.append(text: approveKey)
        bytes.append(text: fraudKey)
        bytes.append(voices)
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        var speeches: [Speech] = []
        for _ in Prompt.allCases {
            speeches.append(
                Speech(
                    try reader.text("prompt"),
                    language: try reader.text("language"),
                    voice: try reader.text("voice")
                )
            )
        }
        self.speeches = speeches
        timeoutSeconds = try reader.byte()
        hangsUpOnMachine = try reader.flag("on machine")
        connectionOverrides = try reader.text("connection overrides")
        proofSeconds = try reader.number("proof seconds")
        approveKey = try reader.text("approve key")
        fraudKey = try reader.text("fraud key")
        voices = try reader.variables()
    }
}

extension FlowDefinition {
    package var level: FeatureLevel { call == nil ? .one : .two }

    /// What a call of this flow hears.
    package func speech(_ occasion: Prompt) -> Speech {
        if let call { return call[occasion] }
        // Recorded responses of level-1 flows contain these texts, so they must never change.
        return switch occasion {
        case .first: Speech(prompt, language: language)
        case .retry: Speech(retryPrompt, language: language)
        case .incomplete: Speech("That was not a complete code. Please enter it again.")
        case .hold: Speech("Please wait a moment.")
        case .otherCall: Speech("This call could not be verified. Goodbye.")
        case .error: Speech("Sorry, we cannot continue this call. Please try again later.")
        case .code: Speech("Your code is {code}. Press 1 to hear it again.")
        case .approved: Speech("Thank you. The request is approved.")
        case .fraud: Speech("Thank you. The request is stopped and reported as fraud.")
        }
    }
}
