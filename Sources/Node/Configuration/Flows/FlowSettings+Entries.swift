import HTTP
import Providers
import Verification

/// The settings for entries that a recording cannot make.
extension FlowSettings {
    /// Reads `drawn_digits`, and `full_prompt` with its fraud key; the agent and the checker have been read.
    mutating func readEntries(_ fields: FieldReader) {
        guard var call else { return }
        call.drawnDigits = UInt8(
            fields.integer("drawn_digits", CallSettings.drawnLengths, default: 0)
        )
        if call.drawnDigits > 0, kind != .approve, kind != .speak {
            fields.report("drawn_digits", "needs a flow of kind approve or speak")
            call.drawnDigits = 0
        }
        if call.drawnDigits > 0, kind == .approve, fields.has("approve_key") {
            fields.document.warn(
                fields.path.appending("approve_key"),
                "has no effect, since the flow has drawn_digits"
            )
        }
        if call.drawnDigits > 0, !["9", "*"].contains(definition.fraudKey ?? "9") {
            fields.report(
                "fraud_key",
                "must be 9 or * with drawn_digits, which can end in any other digit; a person who types along would report fraud"
            )
        }
        call.hasFullPrompt = fields.flag("full_prompt", default: false)
        if call.hasFullPrompt, kind != .code {
            fields.report("full_prompt", "needs a flow of kind code")
        }
        if kind == .code {
            call.offersFraudKey = fields.has("fraud_key")
            call.fraudKey = fields.string("fraud_key", default: call.fraudKey) { [call, digits] in
                guard call.hasFullPrompt else {
                    return "needs full_prompt: true in a flow of kind code"
                }
                guard $0 != call.agentKey else { return "must differ from agent_key" }
                return Self.keyOrStarProblem($0)
                    ?? ($0 != "*" && (digits == 1 || call.minDigits == 1)
                        ? "needs codes of at least 2 digits, or it could be one" : nil)
            }
        }
        if call.drawnDigits > 0 { newerSettings.append("drawn_digits \(call.drawnDigits)") }
        if call.hasFullPrompt { newerSettings.append("full_prompt") }
        self.call = call
    }

    /// A flow in which one fixed key passes must say what it does about mailboxes.
    ///
    /// The message has no line to paste: `drawn_digits` also needs other prompts, and `on_machine` is not safe.
    func checkMailboxes(_ fields: FieldReader) {
        guard kind == .approve || kind == .speak else { return }
        guard !fields.has("drawn_digits"), !fields.has("on_machine") else { return }
        let effect = kind == .approve ? "approve" : "hear the code"
        fields.report(
            "drawn_digits",
            "is missing: a mailbox that plays a key's tone would \(effect). "
                + "Use drawn_digits: 3, and speak {drawn_digits} in your own prompt and entry_prompt. "
                + "A flow that must keep one key states on_machine instead, which stops no undetected mailbox"
        )
    }

    /// A `code` flow whose request has a variable must say whether a caller may type over it.
    ///
    /// The suggested value changes nothing, so it can be pasted before an upgrade. `true` also refuses some opens.
    func checkInterruptions(_ fields: FieldReader) {
        let requested = ([definition] + translations).flatMap {
            PromptTemplate.variables(of: $0, in: [.first])
        }
        guard kind == .code, let name = requested.first else { return }
        fields.require(
            "full_prompt",
            suggesting: "false",
            because:
                "a keypress cuts the prompt off, so a caller can verify without hearing {\(name)}. "
                + "The recommended value is true, which speaks the whole prompt first. The following keeps the risk"
        )
    }

    /// What is wrong with the placeholders of a prompt in a flow with drawn digits.
    ///
    /// With `isOptional`, the instructions speak them.
    static func drawnDigitsProblem(_ names: [String], in occasion: Prompt, isOptional: Bool)
        -> String?
    {
        let asks = [.first, .retry, .incomplete, .entry].contains(occasion)
        guard names.contains(PromptTemplate.drawnDigits) == asks || asks && isOptional else {
            return asks
                ? "must contain {drawn_digits}, or the caller cannot know what to enter"
                : "must not contain {drawn_digits}, which only prompt, entry_prompt, retry_prompt and incomplete_prompt speak"
        }
        return names.contains(PromptTemplate.approveKey)
            ? "must not contain {approve_key}, since the drawn digits take its place" : nil
    }

    /// An open must supply every variable, and with `full_prompt` only those that the first prompt speaks.
    func checkFullPrompt(_ fields: FieldReader) {
        let flow = definition
        let spoken = PromptTemplate.variables(of: flow, in: [.first])
        if flow.hasFullPrompt,
            let name = PromptTemplate.variables(of: flow).first(where: { !spoken.contains($0) })
        {
            fields.report(
                "prompt",
                "must contain {\(name)} too: with full_prompt it speaks every variable"
            )
        }
    }

    /// What `check-config` points out, although it may be intended.
    package var notes: [String] {
        let flow = definition
        var notes: [String] = []
        if takesEntryPrompt, !flow.hasEntryPrompt {
            notes.append(
                "keys are lost until the prompt has ended; move its instructions to entry_prompt"
            )
        }
        if flow.drawnDigits != nil,
            !PromptTemplate.names(in: prompt).contains(PromptTemplate.drawnDigits)
        {
            notes.append(
                "the first key silences the remaining digits; speak {drawn_digits} in prompt too"
            )
        }
        if flow.checker != nil, flow.fraudKey ?? "*" != "*" {
            notes.append(
                "the end of a PIN that is typed too early can report fraud; set fraud_key to *"
            )
        }
        return notes.map { "flows.\(name): \($0)" }
    }

    var takesEntryPrompt: Bool { kind == .approve || kind == .speak || call?.hasFullPrompt == true }
}
