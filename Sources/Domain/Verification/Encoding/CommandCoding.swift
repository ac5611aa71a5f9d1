/// The binary form of a command, as an entry of the log carries it.
///
/// A format version, the kind, then the fields in order. A value has one encoding only, so bytes
/// that decode are the bytes that their command encodes to.
extension Command {
    /// Of the kinds that no later level has changed.
    private static let formatVersion = FeatureLevel.one.number
    /// Longest command that is decoded, in bytes.
    package static let maxEncodedLength = 1 << 20

    private enum Kind: UInt8 {
        case open = 1
        case callback = 2
        case defineFlow = 3
        case repeats = 4
        case tick = 5
        case readmit = 6
        case checkDigest = 7
        case settings = 8
        case readmitInPlaceOf = 9
        case feedOrigin = 10
        case unlock = 11
        case webhook = 12
        case cosigner = 13
        case dial = 14
        /// A kind of its own, so that other opens need not be searched for a number.
        case openAndDial = 15
        case erase = 16
        case clock = 17
    }

    /// Appends the command's bytes.
    ///
    /// `request` takes the place of an open's or a callback's own, which spares a copy of the command.
    package func encode(into bytes: inout [UInt8], as request: RequestID? = nil) {
        bytes.append(level.number)
        switch self {
        case .open(let open):
            bytes.append((open.dial == nil ? Kind.open : .openAndDial).rawValue)
            open.encode(into: &bytes, as: request)
            open.dial?.destination.encode(into: &bytes, at: open.level)
            open.dial?.terms.encode(into: &bytes, at: open.level)
        case .dial(let command):
            bytes.append(Kind.dial.rawValue)
            command.encode(into: &bytes)
        case .clock(let command):
            bytes.append(Kind.clock.rawValue)
            command.encode(into: &bytes)
        case .erase(let erasure):
            bytes.append(Kind.erase.rawValue)
            erasure.encode(into: &bytes)
        case .callback(let callback):
            bytes.append(Kind.callback.rawValue)
            callback.encode(into: &bytes, as: request)
        case .defineFlow(let flow):
            bytes.append(Kind.defineFlow.rawValue)
            bytes.append(counted: flow.digest.bytes)
            flow.encodeDefinition(into: &bytes)
        case .repeats(let batch):
            bytes.append(Kind.repeats.rawValue)
            batch.encode(into: &bytes)
        case .tick:
            bytes.append(Kind.tick.rawValue)
        case .readmit(let readmission):
            let replaces = readmission.replaces
            bytes.append((replaces == nil ? Kind.readmit : .readmitInPlaceOf).rawValue)
            bytes.append(varint: UInt64(readmission.node))
            bytes.append(fixed: readmission.high)
            bytes.append(fixed: readmission.low)
            if let replaces {
                bytes.append(fixed: replaces.high)
                bytes.append(fixed: replaces.low)
            }
            bytes.append(readmission.request)
        case .checkDigest(let mark):
            bytes.append(Kind.checkDigest.rawValue)
            bytes.append(mark == nil ? 0 : 1)
            if let mark {
                bytes.append(varint: mark.index.number)
                bytes.append(contentsOf: mark.digest)
            }
        case .settings(let settings):
            bytes.append(Kind.settings.rawValue)
            settings.encode(into: &bytes)
        case .feedOrigin(let origin):
            bytes.append(Kind.feedOrigin.rawValue)
            bytes.append(fixed: origin)
        case .unlock(let unlock):
            bytes.append(Kind.unlock.rawValue)
            bytes.append(text: unlock.subject)
            bytes.append(unlock.request)
            if let key = unlock.key { bytes.append(fixed: key.digest) }
        case .webhook(let command):
            bytes.append(Kind.webhook.rawValue)
            command.encode(into: &bytes)
        case .cosigner(let cosigner):
            bytes.append(Kind.cosigner.rawValue)
            cosigner.encode(into: &bytes)
        }
    }

    /// Decodes a command as a release that supports no more than `limit` would.
    package init(
        decoding bytes: [UInt8],
        upTo limit: FeatureLevel = .newest
    ) throws(CommandDecodeError) {
        if let version = bytes.first, version > limit.number { throw .unsupportedVersion(version) }
        try self.init(decoding: bytes[...])
    }

    /// Decodes a whole command; bytes from outside throw and never trap.
    package init(decoding bytes: ArraySlice<UInt8>) throws(CommandDecodeError) {
        guard bytes.count <= Self.maxEncodedLength else { throw .tooLong(bytes.count) }
        var reader = ByteReader(bytes)
        let version = try reader.level()
        let kind = try reader.byte()
        switch Kind(rawValue: kind) {
        case .open: self = .open(try OpenAttempt(level: version, from: &reader))
        case .openAndDial:
            guard version >= .three else { throw .unknownCommand(kind) }
            var open = try OpenAttempt(level: version, from: &reader)
            open.dial = FirstDial(
                to: try Destination(from: &reader, at: version),
                try DialTerms(from: &reader, at: version)
            )
            self = .open(open)
        case .dial: self = .dial(try DialCommand(from: &reader, at: version))
        case .erase: self = .erase(try Erasure(from: &reader, liftsProtections: version >= .four))
        case .callback: self = .callback(try Callback(level: version, from: &reader))
        case .defineFlow:
            let digest = FlowDigest(bytes: Array(try reader.counted()))
            self = .defineFlow(try FlowDefinition(digest: digest, level: version, from: &reader))
        case .repeats: self = .repeats(try RepeatBatch(from: &reader))
        case .tick: self = .tick
        case .clock: self = .clock(try ClockCommand(from: &reader))
        case .readmit: self = .readmit(try Readmission(from: &reader, hasReplaced: false))
        case .readmitInPlaceOf: self = .readmit(try Readmission(from: &reader, hasReplaced: true))
        case .checkDigest:
            switch try reader.byte() {
            case 0: self = .checkDigest(nil)
            case 1:
                let index = EntryIndex(try reader.varint())
                self = .checkDigest(
                    DigestMark(index: index, digest: try reader.bytes(DigestMark.byteCount))
                )
            default: throw .invalid(field: "digest")
            }
        case .settings: self = .settings(try RetentionSettings(from: &reader))
        case .feedOrigin: self = .feedOrigin(try reader.fixed())
        case .unlock:
            var unlock = Unlock(subject: try reader.text("subject"), request: try reader.request())
            if version >= .eleven { unlock.key = UnlockKey(digest: try reader.fixed()) }
            self = .unlock(unlock)
        case .webhook: self = .webhook(try WebhookCommand(from: &reader))
        case .cosigner: self = .cosigner(try Cosigner(from: &reader))
        case nil: throw .unknownCommand(kind)
        }
        guard version == level else { throw .unsupportedVersion(version.number) }
        guard reader.remaining == 0 else { throw .trailingBytes(reader.remaining) }
    }
}

extension Command {
    /// Where the ID of the attempt stands that an encoded open, callback or dial names.
    ///
    /// For looking ahead, without decoding: `nil` too if the bytes are no such command.
    package static func attemptID(in bytes: [UInt8]) -> ArraySlice<UInt8>? {
        guard bytes.count > 3, (formatVersion...FeatureLevel.newest.number).contains(bytes[0])
        else { return nil }
        let at: Int
        switch Kind(rawValue: bytes[1]) {
        case .open, .openAndDial, .dial: at = 2
        case .callback: at = 3
        default: return nil
        }
        // An ID has at most 128 bytes, so that its length has one byte, or two for 128.
        var length = Int(bytes[at])
        var start = at + 1
        if length >= 0x80 {
            guard start < bytes.count else { return nil }
            length = length & 0x7f | Int(bytes[start]) << 7
            start += 1
        }
        guard length <= Token.maxLength, length <= bytes.count - start else { return nil }
        return bytes[start..<start + length]
    }

    /// What an encoded command says about the index records that it may touch, without decoding it.
    ///
    /// `judgedAttempt` is an attempt whose subject's record it may read.
    static func indexedNames(in bytes: [UInt8]) throws(CommandDecodeError) -> (
        subject: ArraySlice<UInt8>?, call: ArraySlice<UInt8>?, judgedAttempt: ArraySlice<UInt8>?
    ) {
        var reader = ByteReader(bytes[...])
        _ = try reader.level()
        switch Kind(rawValue: try reader.byte()) {
        case .open, .openAndDial:
            let (subject, call) = try OpenAttempt.names(from: &reader)
            return (subject.isEmpty ? nil : subject, call, nil)
        case .callback:
            let (attempt, event, call) = try Callback.names(from: &reader)
            let needsSubject = event == .digits || event == .outcome || event == .answered
            return (nil, call, needsSubject ? attempt : nil)
        case .unlock: return (try reader.counted(), nil, nil)
        default: return (nil, nil, nil)
        }
    }

    static func erasure(in bytes: [UInt8]) -> Erasure? {
        guard bytes.count > 1, bytes[1] == Kind.erase.rawValue,
            case .erase(let erasure)? = try? Command(decoding: bytes)
        else { return nil }
        return erasure
    }

    static func isAboutDial(_ bytes: [UInt8]) -> Bool {
        bytes.count > 1 && (bytes[1] == Kind.dial.rawValue || bytes[1] == Kind.openAndDial.rawValue)
    }

    /// The readmission that encoded bytes are; `nil` if they are another command, or none.
    package static func readmission(in bytes: [UInt8]) -> Readmission? {
        guard bytes.count > 1, bytes[0] == formatVersion,
            bytes[1] == Kind.readmit.rawValue || bytes[1] == Kind.readmitInPlaceOf.rawValue,
            case .readmit(let readmission)? = try? Command(decoding: bytes)
        else { return nil }
        return readmission
    }

    /// What an encoded command has to be in a log with which another cluster goes on.
    ///
    /// A directory that was let in, the feed's origin and the nodes' keys belong to the cluster that the log comes from. In
    /// their place stands a tick, which has the same effect on the rest of the state and on its digest.
    package static func forgettingAdmission(_ bytes: [UInt8]) -> [UInt8] {
        let isOwn = [Kind.feedOrigin, .cosigner].contains {
            bytes.starts(with: [FeatureLevel.two.number, $0.rawValue])
        }
        guard isOwn || readmission(in: bytes) != nil else { return bytes }
        var tick: [UInt8] = []
        Command.tick.encode(into: &tick)
        return tick
    }

    /// Whether encoded bytes are of a report of repeats, which names many attempts.
    package static func isRepeats(_ bytes: [UInt8]) -> Bool {
        bytes.count > 1 && bytes[0] == formatVersion && bytes[1] == Kind.repeats.rawValue
    }
}

extension OpenAttempt {
    fileprivate func encode(into bytes: inout [UInt8], as request: RequestID?) {
        bytes.append(text: attempt.text)
        bytes.append(counted: flow.bytes)
        bytes.append(text: subject)
        bytes.append(varint: UInt64(expiresInSeconds))
        bytes.append(challenge == nil ? 0 : 1)
        if let challenge { bytes.append(counted: challenge) }
        bytes.append(maxTries)
        bytes.append(targets)
        bytes.append(varint: UInt64(stated.rawValue))
        bytes.append(origin, as: request)
        guard level > .one else { return }
        bytes.append(optionalText: call)
        bytes.append(orZero: codeShape)
        bytes.append(optionalText: proofKey)
        bytes.append(text: origin.client ?? "")
        salt.encode(into: &bytes)
        guessLimit.encode(into: &bytes)
        bytes.append(counted: fraudKey ?? [])
        bytes.append(optionalText: language)
        bytes.append(variables)
        if level >= .five { bytes.append(spokenFormsOf: variables, at: level) }
        guard level >= .three else { return }
        flowLimits.encode(into: &bytes)
        bytes.append(isClientLimited ? 1 : 0)
        bytes.append(counted: agentKey ?? [])
        bytes.append(counted: sealedCode ?? [])
    }

    /// Skips through `encode`'s fields.
    fileprivate static func names(from reader: inout ByteReader) throws(CommandDecodeError) -> (
        subject: ArraySlice<UInt8>, call: ArraySlice<UInt8>?
    ) {
        _ = try (reader.counted(), reader.counted())
        let subject = try reader.counted()
        _ = try reader.varint()
        if try reader.flag("challenge") { _ = try reader.counted() }
        _ = try reader.byte()
        for _ in 0..<(try reader.count(ofAtLeast: 2)) { _ = try (reader.byte(), reader.counted()) }
        _ = try (
            reader.varint(), reader.varint(), reader.counted(), reader.fixed(), reader.request()
        )
        return (subject, try reader.flag("call") ? try reader.counted() : nil)
    }

    fileprivate init(level: FeatureLevel, from reader: inout ByteReader) throws(CommandDecodeError)
    {
        attempt = try reader.attempt()
        flow = FlowDigest(bytes: Array(try reader.counted()))
        subject = try reader.text("subject")
        expiresInSeconds = try reader.number("expires_in")
        let challenge = try reader.flag("challenge") ? Array(try reader.counted()) : nil
        maxTries = try reader.byte()
        targets = try reader.targets()
        stated = Stated(rawValue: try reader.number("stated"))
        origin = try reader.origin()
        (self.challenge, self.level) = (challenge, level)
        guard level > .one else { return }
        call = try reader.optionalText("call")
        codeShape = try reader.rawOrZero("code shape")
        proofKey = try reader.optionalText("proof key")
        origin.client = try reader.textOrEmpty("client")
        salt = try Salt(from: &reader)
        guessLimit = try GuessLimit(from: &reader)
        fraudKey = try reader.bytesOrEmpty()
        language = try reader.optionalText("language")
        variables = try reader.variables()
        if level >= .five { try reader.readSpokenForms(of: &variables, at: level) }
        guard level >= .three else { return }
        flowLimits = try FlowLimits(from: &reader)
        isClientLimited = try reader.flag("limited client")
        agentKey = try reader.bytesOrEmpty()
        sealedCode = try reader.bytesOrEmpty()
    }
}

extension Callback {
    /// Which of the optional fields follow.
    private struct Presence: OptionSet {
        let rawValue: UInt8
        static let call = Presence(rawValue: 1 << 0)
        static let sequence = Presence(rawValue: 1 << 1)
        static let digits = Presence(rawValue: 1 << 2)
        static let status = Presence(rawValue: 1 << 3)
        static let outcome = Presence(rawValue: 1 << 4)
        static let occurredAt = Presence(rawValue: 1 << 5)
        static let notDecidedBefore = Presence(rawValue: 1 << 6)
        static let all: Presence = [
            .call, .sequence, .digits, .status, .outcome, .occurredAt, .notDecidedBefore,
        ]
    }

    private var presence: Presence {
        var presence: Presence = []
        if call != nil { presence.insert(.call) }
        if sequence != nil { presence.insert(.sequence) }
        if digits != nil { presence.insert(.digits) }
        if status != nil { presence.insert(.status) }
        if outcome != nil { presence.insert(.outcome) }
        if occurredAt != nil { presence.insert(.occurredAt) }
        if notDecidedBefore != nil { presence.insert(.notDecidedBefore) }
        return presence
    }

    fileprivate func encode(into bytes: inout [UInt8], as request: RequestID?) {
        bytes.append(presence.rawValue)
        bytes.append(text: attempt.text)
        bytes.append(text: key.text)
        bytes.append(text: provider)
        bytes.append(event.rawValue)
        bytes.append(text: channel)
        if let call { bytes.append(text: call) }
        if let sequence { bytes.append(varint: sequence) }
        if let digits { bytes.append(counted: digits) }
        if let status { bytes.append(status.rawValue) }
        if let outcome { bytes.append(outcome.rawValue) }
        if let occurredAt { bytes.append(fixed: occurredAt.milliseconds) }
        if let notDecidedBefore { bytes.append(fixed: notDecidedBefore.milliseconds) }
        bytes.append(origin, as: request)
        guard level > .one else { return }
        bytes.append(orZero: shape)
        bytes.append(orZero: answeredBy)
        bytes.append(isFallback ? 1 : 0)
        bytes.append(text: origin.client ?? "")
        bytes.append(optionalText: requiredFlow)
        bytes.append(optionalText: publicOrigin)
        guard level >= .three else { return }
        bytes.append(isNotification ? 1 : 0)
        bytes.append(dial ?? 0)
        bytes.append(orZero: entry)
        if level >= .four { bytes.append(draw.length) }
        guard level >= .five else { return }
        bytes.append(draw.redrawnKey)
        bytes.append(terminator.rawValue)
        if entry != nil { bytes.append(text: checkError) }
        if level >= .seven { bytes.append(optionalText: account) }
        if level >= .eleven, outcome == .rejected { bytes.append(orZero: reason) }
        guard level >= .six, event == .digits else { return }
        bytes.append(varint: UInt64(draw.agentKeys))
        bytes.append(repeatsFraudKey ? 1 : 0)
    }

    /// Skips through `encode`'s fields.
    fileprivate static func names(from reader: inout ByteReader) throws(CommandDecodeError) -> (
        attempt: ArraySlice<UInt8>, event: EventKind, call: ArraySlice<UInt8>?
    ) {
        let (presence, attempt) = (Presence(rawValue: try reader.byte()), try reader.counted())
        _ = try (reader.counted(), reader.counted())
        let event: EventKind = try reader.raw("event")
        _ = try reader.counted()
        return (attempt, event, presence.contains(.call) ? try reader.counted() : nil)
    }

    fileprivate init(level: FeatureLevel, from reader: inout ByteReader) throws(CommandDecodeError)
    {
        let presence = Presence(rawValue: try reader.byte())
        guard presence.isSubset(of: .all) else { throw .invalid(field: "presence") }
        attempt = try reader.attempt()
        key = CallbackKey(logged: try reader.text("key"))
        provider = try reader.text("provider")
        event = try reader.raw("event")
        channel = try reader.text("channel")
        let call = presence.contains(.call) ? try reader.text("call") : nil
        let sequence = presence.contains(.sequence) ? try reader.varint() : nil
        let digits = presence.contains(.digits) ? Array(try reader.counted()) : nil
        let status: EndStatus? = presence.contains(.status) ? try reader.raw("status") : nil
        let outcome: ClaimedOutcome? =
            presence.contains(.outcome) ? try reader.raw("outcome") : nil
        let occurredAt = presence.contains(.occurredAt) ? try reader.wallTime() : nil
        let notDecidedBefore =
            presence.contains(.notDecidedBefore)
            ? LogTime(milliseconds: try reader.fixed()) : nil
        origin = try reader.origin()
        (self.call, self.sequence, self.digits, self.status) = (call, sequence, digits, status)
        (self.outcome, self.occurredAt) = (outcome, occurredAt)
        (self.notDecidedBefore, self.level) = (notDecidedBefore, level)
        guard level > .one else { return }
        shape = try reader.rawOrZero("shape")
        answeredBy = try reader.rawOrZero("answered by")
        isFallback = try reader.flag("fallback")
        origin.client = try reader.textOrEmpty("client")
        requiredFlow = try reader.optionalText("required flow")
        publicOrigin = try reader.optionalText("public origin")
        guard level >= .three else { return }
        isNotification = try reader.flag("notification")
        let number = try reader.byte()
        dial = number == 0 ? nil : number
        entry = try reader.rawOrZero("entry")
        if level >= .four { draw.length = try reader.byte() }
        if level >= .five {
            (draw.redrawnKey, terminator) = try (reader.byte(), reader.raw("terminator"))
            if entry != nil { checkError = try reader.text("check error") }
        }
        if level >= .seven { account = try reader.optionalText("account") }
        if level >= .eleven, outcome == .rejected { reason = try reader.rawOrZero("reason") }
        guard level >= .six, event == .digits else { return }
        (draw.agentKeys, repeatsFraudKey) = try (reader.number("draw"), reader.flag("fraud keys"))
    }
}

extension RepeatBatch {
    /// Most items that a node puts into one batch, so that it stays below the longest command.
    package static let maxItems = 1000

    fileprivate func encode(into bytes: inout [UInt8]) {
        bytes.append(request)
        bytes.append(varint: UInt64(items.count))
        for item in items {
            bytes.append(text: item.attempt.text)
            bytes.append(text: item.key.text)
            bytes.append(varint: UInt64(item.count))
            bytes.append(fixed: item.lastAt.milliseconds)
        }
    }

    fileprivate init(from reader: inout ByteReader) throws(CommandDecodeError) {
        let request = try reader.request()
        let count = try reader.count(ofAtLeast: 12)
        var items: [Item] = []
        items.reserveCapacity(count)
        for _ in 0..<count {
            let attempt = try reader.attempt()
            let key = CallbackKey(logged: try reader.text("key"))
            let count: UInt32 = try reader.number("count")
            items.append(
                Item(attempt: attempt, key: key, count: count, lastAt: try reader.wallTime())
            )
        }
        self.init(request: request, items: items)
    }
}

extension Readmission {
    fileprivate init(
        from reader: inout ByteReader,
        hasReplaced: Bool
    ) throws(CommandDecodeError) {
        node = try reader.number("node")
        high = try reader.fixed()
        low = try reader.fixed()
        if hasReplaced {
            replaces = Directory(high: try reader.fixed(), low: try reader.fixed())
        }
        request = try reader.request()
    }
}
