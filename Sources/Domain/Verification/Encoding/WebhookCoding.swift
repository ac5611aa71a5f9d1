extension WebhookState {
    /// The state is the progress that leads to it from nothing.
    func encode(into bytes: inout [UInt8]) {
        bytes.append(text: name)
        bytes.append(isPaused ? 1 : 0)
        var all = Progress(from: self)
        (all.retries, all.deadLetters) = (retries, deadLetters)
        all.encode(into: &bytes)
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        let (name, isPaused) = (try reader.text("webhook"), try reader.flag("paused"))
        let all = try Progress(from: &reader)
        self.init(
            name: name,
            revision: all.revision,
            cursor: all.cursor,
            isPaused: isPaused,
            retries: all.retries,
            deadLetters: all.deadLetters,
            skipped: all.skipped,
            lastFailure: all.lastFailure
        )
    }
}

extension WebhookState.Progress {
    fileprivate func encode(into bytes: inout [UInt8]) {
        for number in [revision, cursor, skipped, UInt64(retries.count)] {
            bytes.append(varint: number)
        }
        for retry in retries {
            bytes.append(varint: retry.sequence)
            bytes.append(varint: UInt64(retry.tries))
            bytes.append(varint: retry.dueAt.milliseconds)
        }
        for list in [finished, deadLetters] {
            bytes.append(varint: UInt64(list.count))
            for sequence in list { bytes.append(varint: sequence) }
        }
        bytes.append(optionalText: lastFailure?.reason)
        if let lastFailure { bytes.append(fixed: lastFailure.at.milliseconds) }
    }

    fileprivate init(from reader: inout ByteReader) throws(CommandDecodeError) {
        self.init(
            revision: try reader.varint(),
            cursor: try reader.varint(),
            skipped: try reader.varint()
        )
        for _ in 0..<(try reader.count(ofAtLeast: 3)) {
            retries.append(
                WebhookState.Retry(
                    sequence: try reader.varint(),
                    tries: try reader.number("tries"),
                    dueAt: WallTime(milliseconds: try reader.varint())
                )
            )
        }
        for _ in 0..<(try reader.count(ofAtLeast: 1)) { finished.append(try reader.varint()) }
        for _ in 0..<(try reader.count(ofAtLeast: 1)) { deadLetters.append(try reader.varint()) }
        guard let reason = try reader.optionalText("failure") else { return }
        lastFailure = WebhookState.Failure(reason: reason, at: try reader.wallTime())
    }
}

extension WebhookCommand {
    func encode(into bytes: inout [UInt8]) {
        bytes.append(text: name)
        bytes.append(request == nil ? 0 : 1)
        if let request { bytes.append(request) }
        switch action {
        case .register: bytes.append(1)
        case .progress(let progress):
            bytes.append(2)
            progress.encode(into: &bytes)
        case .pause: bytes.append(3)
        case .resume: bytes.append(4)
        case .replayDeadLetters: bytes.append(5)
        case .discardDeadLetters: bytes.append(6)
        case .rewind(let sequence):
            bytes.append(7)
            bytes.append(varint: sequence)
        }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        name = try reader.text("webhook")
        request = try reader.flag("request") ? try reader.request() : nil
        switch try reader.byte() {
        case 1: action = .register
        case 2: action = .progress(try WebhookState.Progress(from: &reader))
        case 3: action = .pause
        case 4: action = .resume
        case 5: action = .replayDeadLetters
        case 6: action = .discardDeadLetters
        case 7: action = .rewind(to: try reader.varint())
        default: throw .invalid(field: "action")
        }
    }
}
