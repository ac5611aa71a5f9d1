extension Prompt {
    /// Whether `FlowDefinition.fingerprintBytes` has its text.
    package var isInFingerprint: Bool { level == .two }

    var level: FeatureLevel {
        switch self {
        case .replay, .keyedCode: .eight
        case .entry: .five
        case .handled: .four
        default: rawValue >= Prompt.lateFraud.rawValue ? .three : .two
        }
    }

    static func all(at level: FeatureLevel) -> ArraySlice<Prompt> {
        allCases.prefix { $0.level <= max(level, .two) }
    }
}

extension FlowDefinition {
    /// The part that every release encodes alike, by which nodes compare their settings during an upgrade.
    package var fingerprintBytes: [UInt8] {
        var flow = self
        flow.call = call?.atLevelTwo
        return flow.canonicalBytes
    }
}

/// The members that each level has, and their bytes.
extension CallSettings {
    fileprivate var atLevelTwo: CallSettings {
        var reduced = CallSettings(level: .two) {
            Speech(self[$0].text, language: self[$0].language, voice: self[$0].voice)
        }
        (reduced.timeoutSeconds, reduced.hangsUpOnMachine) = (timeoutSeconds, hangsUpOnMachine)
        (reduced.connectionOverrides, reduced.proofSeconds) = (connectionOverrides, proofSeconds)
        (reduced.approveKey, reduced.fraudKey, reduced.voices) = (approveKey, fraudKey, voices)
        return reduced
    }

    func encode(into bytes: inout [UInt8]) {
        for speech in Prompt.all(at: level).map({ self[$0] }) {
            bytes.append(text: speech.text)
            bytes.append(text: speech.language)
            bytes.append(text: speech.voice)
            if level >= .three { bytes.append(text: speech.audio) }
        }
        bytes.append(timeoutSeconds)
        bytes.append(hangsUpOnMachine ? 1 : 0)
        bytes.append(text: connectionOverrides)
        bytes.append(varint: UInt64(proofSeconds))
        bytes.append(text: approveKey)
        bytes.append(text: fraudKey)
        bytes.append(voices)
        guard level >= .three else { return }
        bytes.append(offersFraudKey ? 1 : 0)
        bytes.append(text: agentURL)
        bytes.append(text: agentKey)
        bytes.append(text: speechLabel)
        bytes.append(inheritsLanguage ? 1 : 0)
        bytes.append(text: checker)
        bytes.append(minDigits)
        if level >= .four { bytes += [drawnDigits, hasFullPrompt ? 1 : 0] }
    }

    init(level: FeatureLevel, from reader: inout ByteReader) throws(CommandDecodeError) {
        var speeches: [Speech] = []
        for _ in Prompt.all(at: level) {
            var speech = Speech(
                try reader.text("prompt"),
                language: try reader.text("language"),
                voice: try reader.text("voice")
            )
            if level >= .three { speech.audio = try reader.text("audio") }
            speeches.append(speech)
        }
        self.init(level: level) { speeches[Int($0.rawValue)] }
        timeoutSeconds = try reader.byte()
        hangsUpOnMachine = try reader.flag("on machine")
        connectionOverrides = try reader.text("connection overrides")
        proofSeconds = try reader.number("proof seconds")
        approveKey = try reader.text("approve key")
        fraudKey = try reader.text("fraud key")
        voices = try reader.variables()
        guard level >= .three else { return }
        offersFraudKey = try reader.flag("fraud key")
        agentURL = try reader.text("agent URL")
        agentKey = try reader.text("agent key")
        speechLabel = try reader.text("speech label")
        inheritsLanguage = try reader.flag("inherits language")
        checker = try reader.text("checker")
        minDigits = try reader.byte()
        guard level >= .four else { return }
        drawnDigits = try reader.byte()
        hasFullPrompt = try reader.flag("full prompt")
    }
}
