/// The binary form of an attempt: as a run of the state store holds it, and, for comparing replicas,
/// as canonical bytes.
///
/// A format version, the form (0 full, 1 compact, 3 erased), ordinal, state and time of the decision in front, so
/// that whoever copies records sees what has become of them; then the fields in order.
extension AttemptRecord {
    private enum Form: UInt8 {
        case full = 0
        case compact = 1
        /// Compact, with the link to the subject's previous attempt; 2 is an index record.
        case erased = 3
    }

    /// Appends the record's bytes.
    func encode(into bytes: inout [UInt8]) {
        bytes.append(level.number)
        bytes.append((isErased ? Form.erased : isCompact ? .compact : .full).rawValue)
        bytes.append(varint: ordinal)
        bytes.append(state.rawValue)
        if let verdict { bytes.append(fixed: verdict.moment.time.milliseconds) }
        bytes.append(text: id.text)
        bytes.append(varint: UInt64(flow.number))
        if let verdict { bytes.append(varint: verdict.moment.index.number) }
        bytes.append(targets)
        if isErased { bytes.append(optionalText: previousOfSubject?.text) }
        var coder = RecordCoder(level)
        if !isCompact { encodeDetails(into: &bytes, &coder) }
        guard level > .one else { return }
        coder.write(optional: verifiedCall, to: &bytes)
        bytes.append(optionalText: proofKey)
        coder.write(optional: namedCall, to: &bytes)
        bytes.append(orZero: codeShape)
        bytes.append(isFraud ? 1 : 0)
        bytes.append(optional: feedSequence) { $0.append(varint: $1) }
        if !isCompact {
            salt.encode(into: &bytes)
            bytes.append(previousOfSubject == nil ? 0 : 1)
            if let previousOfSubject { bytes.append(text: previousOfSubject.text) }
            bytes.append(counted: keys.fraudKey ?? [])
            bytes.append(optionalText: language)
            bytes.append(variables)
            if level >= .five { bytes.append(spokenFormsOf: variables, at: level) }
        }
        var client = origin.client
        coder.write(client ?? "", to: &bytes)
        for at in callbacks.indices {
            bytes.append(orZero: callbacks[at].check)
            bytes.append(orZero: callbacks[at].answeredBy)
            coder.write(optional: callbacks[at].publicOrigin, to: &bytes)
            // Most callbacks come from the same client as the entry before.
            let isOther = callbacks[at].origin.client != client
            bytes.append(isOther ? 1 : 0)
            guard isOther else { continue }
            client = callbacks[at].origin.client
            coder.write(client ?? "", to: &bytes)
        }
        guard level >= .three else { return }
        bytes.append(optional: keys.firstFraudReport) { $0.append(fixed: $1.milliseconds) }
        bytes.append(varint: UInt64(keys.fraudLockSeconds))
        bytes.append(counted: keys.agentKey ?? [])
        bytes.append(counted: sealedCode ?? [])
        bytes.append(orZero: dialFailure)
        bytes.append(optional: dialing) { $1.encode(into: &$0, at: level) }
        for at in callbacks.indices { bytes.append(callbacks[at].gavePrompt ? 1 : 0) }
        if level >= .five {
            bytes.append(orZero: verdict?.cause)
            appendLines(to: &bytes) { callbacks[$0].isFollowedBySilence }
        }
        if level >= .six { bytes.append(varint: leadAtOpen) }
        if level >= .ten { appendLines(to: &bytes) { callbacks[$0].isKeyExhausted } }
        if level >= .eleven {
            for at in callbacks.indices where callbacks[at].outcome == .rejected {
                bytes.append(orZero: callbacks[at].reason)
            }
        }
        guard flow.definition.checker != nil else { return }
        bytes.append(varint: UInt64(checks.requests.count))
        for check in checks.requests { check.encode(into: &bytes, at: level) }
    }

    /// Writes the positions of the callbacks that have a rare flag.
    private func appendLines(to bytes: inout [UInt8], where hasFlag: (Int) -> Bool) {
        bytes.append(varint: UInt64(callbacks.indices.count(where: hasFlag)))
        for at in callbacks.indices where hasFlag(at) { bytes.append(varint: UInt64(at)) }
    }

    private mutating func readLines(
        _ flag: WritableKeyPath<CallbackRecord, Bool>,
        named field: String,
        from reader: inout ByteReader
    ) throws(CommandDecodeError) {
        for _ in 0..<(try reader.count(ofAtLeast: 1)) {
            let at: Int = try reader.number(field)
            guard at < callbacks.count else { throw .invalid(field: field) }
            callbacks[at][keyPath: flag] = true
        }
    }

    private func encodeDetails(into bytes: inout [UInt8], _ coder: inout RecordCoder) {
        bytes.append(text: subject)
        bytes.append(varint: UInt64(expiresInSeconds))
        bytes.append(optional: challenge) { $0.append(counted: $1) }
        bytes.append(varint: UInt64(stated.rawValue))
        bytes.append(maxTries)
        coder.write(opened, to: &bytes)
        coder.write(time: expiresAt.milliseconds, to: &bytes)
        coder.write(origin, to: &bytes)
        openRepeats.encode(into: &bytes, &coder)
        bytes.append(triesUsed)
        bytes.append(holdsUnjudgedDigits ? 1 : 0)
        coder.write(movedIndex, to: &bytes)
        bytes.append(optional: graceEnds) { $0.append(fixed: $1.milliseconds) }
        bytes.append(varint: UInt64(lastEnded))
        bytes.append(optional: verdict?.callback) { $0.append(varint: UInt64($1)) }
        bytes.append(varint: UInt64(self.bytes))
        for count in [
            counts.callbacks, counts.repeated, counts.mismatched, counts.late,
            counts.contradicted, counts.stale,
        ] {
            bytes.append(varint: count)
        }
        bytes.append(varint: UInt64(calls.count))
        for at in calls.indices { calls[at].encode(into: &bytes, &coder) }
        bytes.append(varint: UInt64(callbacks.count))
        // In place: a callback that is copied has all its texts counted.
        let lines = callbacks.span
        for at in lines.indices { lines[at].encode(into: &bytes, &coder) }
    }

    /// Decodes a whole record.
    ///
    /// - Parameters:
    ///   - bytes: what `encode` wrote, of this or an earlier version.
    ///   - flows: by their numbers.
    /// - Throws: `CommandDecodeError` if the bytes are no record of this version.
    init(
        decoding bytes: ArraySlice<UInt8>,
        flows: [FlowReference]
    ) throws(CommandDecodeError) {
        var reader = ByteReader(bytes)
        let level = try reader.level()
        let form: Form = try reader.raw("form")
        let ordinal = try reader.varint()
        let state: AttemptState = try reader.raw("state")
        let decidedAt =
            state.isTerminal ? LogTime(milliseconds: try reader.fixed()) : nil
        let id = try reader.attempt()
        let flow: Int = try reader.number("flow")
        guard flow < flows.count else { throw .invalid(field: "flow") }
        var moment: Moment?
        if let decidedAt {
            moment = Moment(index: EntryIndex(try reader.varint()), time: decidedAt)
        }
        let targets = try reader.targets()
        var coder = RecordCoder(level)
        switch form {
        case .full:
            self = try AttemptRecord(
                id: id,
                ordinal: ordinal,
                flow: flows[flow],
                state: state,
                decided: moment,
                targets: targets,
                detailsFrom: &reader,
                &coder
            )
        case .compact, .erased:
            guard let moment else { throw .invalid(field: "state") }
            self = AttemptRecord(
                id: id,
                ordinal: ordinal,
                flow: flows[flow],
                state: state,
                decided: moment,
                targets: targets
            )
        }
        self.level = level
        isErased = form == .erased
        if isErased, try reader.flag("previous attempt") {
            previousOfSubject = try reader.attempt()
        }
        if level > .one {
            verifiedCall = try coder.optionalText("verified call", &reader)
            proofKey = try reader.optionalText("proof key")
            namedCall = try coder.optionalText("call", &reader)
            codeShape = try reader.rawOrZero("code shape")
            let isFraud = try reader.flag("fraud")
            verdict?.isFraud = isFraud
            feedSequence = try reader.flag("feed sequence") ? try reader.varint() : nil
            if !isCompact {
                salt = try Salt(from: &reader)
                previousOfSubject = try reader.flag("previous attempt") ? try reader.attempt() : nil
                keys.fraudKey = try reader.bytesOrEmpty()
                language = try reader.optionalText("language")
                variables = try reader.variables()
                if level >= .five { try reader.readSpokenForms(of: &variables, at: level) }
            }
            var client = try coder.textOrEmpty("client", &reader)
            origin.client = client
            for at in callbacks.indices {
                callbacks[at].check = try reader.rawOrZero("check")
                callbacks[at].answeredBy = try reader.rawOrZero("answered by")
                callbacks[at].publicOrigin = try coder.optionalText("public origin", &reader)
                if try reader.flag("client") { client = try coder.textOrEmpty("client", &reader) }
                callbacks[at].origin.client = client
            }
        }
        if level >= .three {
            if try reader.flag("fraud report") {
                keys.firstFraudReport = LogTime(milliseconds: try reader.fixed())
            }
            keys.fraudLockSeconds = try reader.number("fraud lock")
            keys.agentKey = try reader.bytesOrEmpty()
            sealedCode = try reader.bytesOrEmpty()
            let failure: DialFailure? = try reader.rawOrZero("dial failure")
            verdict?.dialFailure = failure
            if try reader.flag("dials") { dialing = try Dialing(from: &reader, at: level) }
            for at in callbacks.indices { callbacks[at].gavePrompt = try reader.flag("prompt") }
            if level >= .five {
                let cause: OutcomeCause? = try reader.rawOrZero("cause")
                verdict?.cause = cause
                try readLines(\.isFollowedBySilence, named: "silence", from: &reader)
            }
            if level >= .six { leadAtOpen = try reader.varint() }
            if level >= .ten {
                try readLines(\.isKeyExhausted, named: "exhausted key", from: &reader)
            }
            if level >= .eleven {
                for at in callbacks.indices where callbacks[at].outcome == .rejected {
                    callbacks[at].reason = try reader.rawOrZero("reason")
                }
            }
            if self.flow.definition.checker != nil {
                for _ in 0..<(try reader.count(ofAtLeast: 20)) {
                    checks.add(try CheckRequest(from: &reader, at: level))
                }
            }
        }
        guard reader.remaining == 0 else { throw .trailingBytes(reader.remaining) }
    }

    /// What is left of an attempt whose retention time is over.
    private init(
        id: AttemptID,
        ordinal: UInt64,
        flow: FlowReference,
        state: AttemptState,
        decided: Moment,
        targets: [Target]
    ) {
        self.init(
            OpenAttempt(
                attempt: id,
                flow: flow.definition.digest,
                subject: "",
                expiresInSeconds: 0,
                challenge: nil,
                maxTries: 0,
                targets: targets,
                origin: .none
            ),
            ordinal: ordinal,
            flow: flow,
            at: Moment(index: EntryIndex(0), time: LogTime(milliseconds: 0))
        )
        self.state = state
        verdict = Verdict(moment: decided, callback: nil)
        movedIndex = decided.index
        bytes = 0
        isCompact = true
    }

    private init(
        id: AttemptID,
        ordinal: UInt64,
        flow: FlowReference,
        state: AttemptState,
        decided: Moment?,
        targets: [Target],
        detailsFrom reader: inout ByteReader,
        _ coder: inout RecordCoder
    ) throws(CommandDecodeError) {
        self.id = id
        self.ordinal = ordinal
        self.flow = flow
        self.state = state
        self.targets = targets
        subject = try reader.text("subject")
        expiresInSeconds = try reader.number("expires_in")
        challenge = try reader.flag("challenge") ? Array(try reader.counted()) : nil
        stated = OpenAttempt.Stated(rawValue: try reader.number("stated"))
        maxTries = try reader.byte()
        opened = try coder.moment(&reader)
        expiresAt = LogTime(milliseconds: try coder.time(&reader))
        origin = try coder.origin(&reader)
        openRepeats = try RepeatCount(from: &reader, &coder)
        triesUsed = try reader.byte()
        holdsUnjudgedDigits = try reader.flag("digits held")
        movedIndex = try coder.index(&reader)
        graceEnds =
            try reader.flag("grace") ? LogTime(milliseconds: try reader.fixed()) : nil
        lastEnded = try reader.number("last call")
        let deciding: Int? =
            try reader.flag("deciding callback") ? try reader.number("deciding callback") : nil
        verdict = decided.map { Verdict(moment: $0, callback: deciding) }
        bytes = Int(try reader.counter("bytes"))
        counts.callbacks = try reader.counter("counts")
        counts.repeated = try reader.counter("counts")
        counts.mismatched = try reader.counter("counts")
        counts.late = try reader.counter("counts")
        counts.contradicted = try reader.counter("counts")
        counts.stale = try reader.counter("counts")
        let callCount = try reader.count(ofAtLeast: 5)
        calls.reserveCapacity(callCount)
        for _ in 0..<callCount { calls.append(try CallRecord(from: &reader, &coder)) }
        let lineCount = try reader.count(ofAtLeast: 20)
        callbacks.reserveCapacity(lineCount)
        for _ in 0..<lineCount { callbacks.append(try CallbackRecord(from: &reader, &coder)) }
        guard deciding.map({ $0 < lineCount }) ?? true,
            lastEnded < max(1, callCount) || state.isTerminal
        else { throw .invalid(field: "callbacks") }
    }

    /// What the list of records says of an encoded one, beside where it lies.
    static func listing(
        of bytes: ArraySlice<UInt8>,
        _ hash: AttemptHash
    ) throws(CommandDecodeError) -> (hash: UInt64, ordinal: UInt64, isOpen: Bool) {
        var reader = ByteReader(bytes)
        _ = try reader.level()
        _ = try reader.byte()
        let ordinal = try reader.varint()
        let state: AttemptState = try reader.raw("state")
        if state.isTerminal { _ = try reader.fixed() }
        return (hash(try reader.attempt()), ordinal, !state.isTerminal)
    }

    /// Whether an encoded record counts a contradiction or a mismatch; it skips through `encode`'s fields.
    static func mayHaveDisputes(_ bytes: ArraySlice<UInt8>)
        throws(CommandDecodeError) -> Bool
    {
        guard bytes.dropFirst().first == Form.full.rawValue else { return false }
        var reader = ByteReader(bytes)
        var coder = RecordCoder(try reader.level())
        // The form and the ordinal.
        _ = try (reader.byte(), reader.varint())
        let state: AttemptState = try reader.raw("state")
        guard state.isTerminal else { return false }
        // From the time of the decision to the expiry.
        _ = try (reader.fixed(), reader.counted(), reader.varint(), reader.varint())
        for _ in 0..<(try reader.count(ofAtLeast: 2)) { _ = try (reader.byte(), reader.counted()) }
        _ = try (reader.counted(), reader.varint())
        if try reader.flag("challenge") { _ = try reader.counted() }
        _ = try (reader.varint(), reader.byte(), coder.moment(&reader), coder.time(&reader))
        // From the origin to the count of repeats.
        _ = try (coder.origin(&reader), RepeatCount(from: &reader, &coder))
        _ = try (reader.byte(), reader.byte(), coder.index(&reader))
        if try reader.flag("grace") { _ = try reader.fixed() }
        _ = try reader.varint()
        if try reader.flag("deciding callback") { _ = try reader.varint() }
        _ = try (reader.varint(), reader.varint(), reader.varint())
        let mismatched = try reader.varint()
        _ = try reader.varint()
        let contradicted = try reader.varint()
        return mismatched > 0 || contradicted > 0
    }

    /// When the attempt of an encoded record was decided; `nil` if it is open, or the bytes are none.
    static func decidedAt(in bytes: ArraySlice<UInt8>) -> (at: LogTime, isCompact: Bool)? {
        var reader = ByteReader(bytes)
        do {
            _ = try reader.level()
            let form: Form = try reader.raw("form")
            _ = try reader.varint()
            let state: AttemptState = try reader.raw("state")
            guard state.isTerminal else { return nil }
            return (LogTime(milliseconds: try reader.fixed()), form != .full)
        } catch {
            return nil
        }
    }

    /// Stands in freed places.
    static let placeholder: AttemptRecord = {
        guard let id = AttemptID("-") else { fatalError("invariant broken: no placeholder") }
        return AttemptRecord(
            id: id,
            ordinal: 0,
            flow: FlowReference(
                FlowDefinition(
                    name: "",
                    kind: .code,
                    prompt: "",
                    retryPrompt: "",
                    language: "",
                    digits: 0,
                    maxTries: 0,
                    graceSeconds: 0,
                    expirySeconds: 0,
                    waitSeconds: 0
                ),
                number: 0
            ),
            state: .cancelled,
            decided: Moment(index: EntryIndex(0), time: LogTime(milliseconds: 0)),
            targets: []
        )
    }()
}

extension CallRecord {
    fileprivate func encode(into bytes: inout [UInt8], _ coder: inout RecordCoder) {
        coder.write(optional: id, to: &bytes)
        bytes.append(progress.rawValue)
        bytes.append(wasAnswered ? 1 : 0)
        bytes.append(optional: status) { $0.append($1.rawValue) }
        bytes.append(optional: sequence) { $0.append(varint: $1) }
    }

    fileprivate init(from reader: inout ByteReader, _ coder: inout RecordCoder)
        throws(CommandDecodeError)
    {
        id = try coder.optionalText("call", &reader)
        progress = try reader.raw("progress")
        wasAnswered = try reader.flag("answered")
        status = try reader.flag("status") ? try reader.raw("status") : nil
        sequence = try reader.flag("sequence") ? try reader.varint() : nil
    }
}

extension CallbackRecord {
    fileprivate func encode(into bytes: inout [UInt8], _ coder: inout RecordCoder) {
        if !coder.isPacked { bytes.append(text: key.text) }
        coder.write(provider, to: &bytes)
        coder.write(optional: call, to: &bytes)
        if coder.isPacked { coder.write(key, provider: provider, call: call, to: &bytes) }
        coder.write(channel, to: &bytes)
        bytes.append(optional: digits) { $0.append(counted: $1) }
        bytes.append(optional: sequence) { $0.append(varint: $1) }
        bytes.append(event.rawValue)
        bytes.append(optional: status) { $0.append($1.rawValue) }
        bytes.append(optional: outcome) { $0.append($1.rawValue) }
        bytes.append(optional: occurredAt) { coder.write(time: $1.milliseconds, to: &$0) }
        coder.write(origin, to: &bytes)
        coder.write(Moment(index: index, time: at), to: &bytes)
        bytes.append(disposition.rawValue)
        bytes.append(differs.rawValue)
        bytes.append(reply.rawValue)
        bytes.append(triesUsed)
        repeats.encode(into: &bytes, &coder)
    }

    fileprivate init(from reader: inout ByteReader, _ coder: inout RecordCoder)
        throws(CommandDecodeError)
    {
        let whole = coder.isPacked ? nil : CallbackKey(logged: try reader.text("key"))
        provider = try coder.text("provider", &reader)
        call = try coder.optionalText("call", &reader)
        key = if let whole { whole } else { try coder.key(provider: provider, call: call, &reader) }
        channel = try coder.text("channel", &reader)
        digits = try reader.flag("digits") ? Array(try reader.counted()) : nil
        sequence = try reader.flag("sequence") ? try reader.varint() : nil
        event = try reader.raw("event")
        status = try reader.flag("status") ? try reader.raw("status") : nil
        outcome = try reader.flag("outcome") ? try reader.raw("outcome") : nil
        occurredAt =
            try reader.flag("occurred_at") ? WallTime(milliseconds: try coder.time(&reader)) : nil
        origin = try coder.origin(&reader)
        let moment = try coder.moment(&reader)
        index = moment.index
        at = moment.time
        disposition = try reader.raw("disposition")
        differs = MeaningFields(rawValue: try reader.byte())
        reply = try reader.raw("reply")
        triesUsed = try reader.byte()
        repeats = try RepeatCount(from: &reader, &coder)
    }
}

extension RepeatCount {
    fileprivate func encode(into bytes: inout [UInt8], _ coder: inout RecordCoder) {
        bytes.append(varint: count)
        bytes.append(optional: lastAt) { coder.write(time: $1.milliseconds, to: &$0) }
        bytes.append(varint: UInt64(requests.count))
        for request in requests { coder.write(request, to: &bytes) }
    }

    fileprivate init(from reader: inout ByteReader, _ coder: inout RecordCoder)
        throws(CommandDecodeError)
    {
        let count = try reader.counter("repeats")
        let lastAt =
            try reader.flag("last repeat") ? WallTime(milliseconds: try coder.time(&reader)) : nil
        var requests: [RequestID] = []
        for _ in 0..<(try reader.count(ofAtLeast: 3)) {
            requests.append(try coder.request(&reader))
        }
        guard requests.count <= RepeatCount.maxRequests else { throw .invalid(field: "repeats") }
        self.init(count: count, lastAt: lastAt, requests: requests)
    }
}
