internal import Digest

/// 128 random bits that keep a commitment from revealing its subject to somebody who guesses it.
package struct Salt: Hashable, Sendable {
    package var high: UInt64
    package var low: UInt64

    package static let zero = Salt(high: 0, low: 0)

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    package func encode(into bytes: inout [UInt8]) {
        bytes.append(fixed: high)
        bytes.append(fixed: low)
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        self.init(high: try reader.fixed(), low: try reader.fixed())
    }
}

extension AttemptRecord {
    /// Binds a feed item to the subject, the variables and the timeline up to the decision.
    func commitment(_ calendar: ClusterCalendar, _ restores: RestoreLedger) -> [UInt8] {
        // Without a salt the hash would reveal the subject.
        guard level > .one else { return [UInt8](repeating: 0, count: SHA256.byteCount) }
        return SHA256.hash(of: committedBytes(calendar, restores))
    }

    /// What the commitment hashes; `ProvedTimeline` decodes it.
    ///
    /// Published leaves depend on this encoding, so it must never change. It leaves out repeat counts, which change
    /// later, and everything derived from digits.
    func committedBytes(_ calendar: ClusterCalendar, _ restores: RestoreLedger) -> [UInt8] {
        // A deadline passes before its entry's callback is recorded.
        let count =
            verdict?.callback.map { $0 + 1 }
            ?? callbacks.count { line in verdict.map { line.index < $0.moment.index } ?? true }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(384 + 192 * callbacks.count)
        salt.encode(into: &bytes)
        bytes.append(text: subject)
        let variables =
            restores.marksEvidence(of: self) ? variables + [ProvedTimeline.restoreMark] : variables
        if level >= .three {
            wording(lines: count).encode(after: variables, into: &bytes)
        } else {
            bytes.append(variables)
        }
        bytes.append(optionalText: verifiedCall)
        bytes.append(committed: opened, origin, calendar)
        bytes.append(varint: UInt64(count))
        let lines = callbacks.span
        let committed = callbacks[..<count]
        for at in 0..<count {
            lines.read(at) {
                $0.commit(
                    EvidenceValues($0, among: committed, attemptRules),
                    into: &bytes,
                    calendar
                )
            }
        }
        return bytes
    }

    func wording(lines: Int) -> ProvedWording {
        var calls: [String] = []
        let all = callbacks.span
        for at in 0..<lines where all[at].gavePrompt && all[at].provider != Callback.ownProvider {
            if let call = all[at].call, !calls.contains(call) { calls.append(call) }
        }
        let used =
            variables.isEmpty ? [] : PromptTemplate.variables(of: flow.definition, in: [.first])
        return ProvedWording(
            flow: flow.definition.name,
            language: flow.promptLanguage,
            prompt: variables.isEmpty
                ? flow.plainWords : flow.definition.provedWords(variables: variables),
            spokenVariables: variables.map(\.name).filter(used.contains),
            promptedCalls: calls,
            checker: flow.definition.checker
        )
    }
}

extension FlowDefinition {
    func provedWords(variables: [Variable]) -> String {
        words(.first, variables: variables)
            + (hasEntryPrompt ? " " + words(.entry, variables: []) : "")
    }
}

extension CallbackRecord {
    fileprivate func commit(
        _ values: EvidenceValues,
        into bytes: inout [UInt8],
        _ calendar: ClusterCalendar
    ) {
        bytes.append(committed: Moment(index: index, time: at), origin, calendar)
        bytes.append(values.event.rawValue)
        bytes.append(values.disposition.rawValue)
        bytes.append(text: provider)
        bytes.append(text: channel)
        let mark =
            check == .agentKey && values.check == .keyPress ? EvidenceValues.agentKeyMark : ""
        // The key of digits may contain a part of their digest.
        bytes.append(text: event == .digits ? mark : key.text)
        bytes.append(optionalText: call)
        bytes.append(committed: sequence)
        bytes.append(committed: occurredAt?.milliseconds)
        bytes.append(committed: values.status.map { UInt64($0.rawValue) })
        bytes.append(committed: values.outcome.map { UInt64($0.rawValue) })
        bytes.append(orZero: values.check)
        bytes.append(orZero: values.answeredBy)
    }
}

extension [UInt8] {
    fileprivate mutating func append(
        committed moment: Moment,
        _ origin: Origin,
        _ calendar: ClusterCalendar
    ) {
        append(varint: moment.index.number)
        append(fixed: calendar.date(of: moment.time).milliseconds)
        append(fixed: origin.receivedAt.milliseconds)
        append(varint: UInt64(origin.node))
        append(text: origin.region)
        append(text: origin.client ?? "")
    }

    fileprivate mutating func append(committed number: UInt64?) {
        append(number == nil ? 0 : 1)
        if let number { append(varint: number) }
    }
}
