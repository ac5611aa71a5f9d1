internal import Digest
internal import HTTP
internal import Text
package import Verification

/// Everything that is derived from an attempt's ID and the nodes' shared key, and so is the same on every node.
///
/// An attempt ID has no space, so the messages of the different uses never coincide.
package struct AttemptKeys: Sendable {
    private let key: HMACKey

    package init(_ digestKey: Secret) { key = HMACKey(algorithm: .sha256, key: digestKey.bytes) }

    /// What stands for digits everywhere but where they arrive; equal digits of two attempts look different.
    package func digest(_ digits: [UInt8], of attempt: AttemptID) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(attempt.text.utf8.count + 1 + digits.count)
        text.append(utf8: attempt.text)
        text.append(0)
        text.append(span: digits.span)
        return key.authenticate(text)
    }

    /// The digits of a generated code; the log has only the salt.
    package func digits(of code: GeneratedCode, _ attempt: AttemptID) -> String {
        if let sealed = code.sealed {
            return String(bounded: open(sealed, as: "code", of: attempt, code.salt) ?? [])
        }
        var text = Array("code of \(attempt.text) ".utf8)
        code.salt.encode(into: &text)
        return digits(
            code.length,
            from: text,
            notEndingIn: code.reservedKeys,
            norBeginning: code.reservesFirstKey
        )
    }

    /// The digits that an answer asks its call to enter, if any.
    package func drawnDigits(in answer: Answer, of flow: FlowDefinition?) -> String? {
        guard let call = answer.drawsForCall, case .gather(let length, _, _) = answer.next else {
            return nil
        }
        return drawnDigits(length, for: call, of: answer.attempt, in: flow)
    }

    package func drawnDigits(
        _ length: UInt8,
        for call: String,
        of attempt: AttemptID,
        in flow: FlowDefinition?
    ) -> String {
        if let flow, flow.reservesFirstKey {
            let forms = draws(length, for: call, of: attempt)
            return forms[forms[0].agentKeys >> flow.agentDigit & 1 == 1 ? 0 : 1].digits
        }
        let drawn = drawnDigits(length, for: call, of: attempt)
        return flow?.reservedKeys.contains { $0 == drawn.last } == true
            ? redrawn(drawn, for: call, of: attempt) : drawn
    }

    /// A call's digits from level 6 on; the second form is for flows whose agent key begins or ends the first.
    private func draws(_ length: UInt8, for call: String, of attempt: AttemptID) -> [(
        digits: String, agentKeys: UInt16
    )] {
        func draw(avoiding keys: String) -> String {
            digits(
                length,
                from: Array("draw without \(keys) of \(attempt.text) \(call)".utf8),
                notEndingIn: keys,
                norBeginning: true
            )
        }
        let usual = draw(avoiding: "9")
        let edges = usual.prefix(1) + usual.suffix(1)
        let taken = edges.utf8.reduce(UInt16(0)) { $0 | 1 << ($1 - UInt8(ascii: "0")) }
        return [(usual, 0x3ff & ~taken), (draw(avoiding: "9" + edges), taken)]
    }

    /// They need no salt and no flow, so that a node can compare them before it knows the attempt.
    ///
    /// A person who types along may get only the last one into the gather, so that is never 9, the usual fraud key.
    private func drawnDigits(_ length: UInt8, for call: String, of attempt: AttemptID) -> String {
        digits(length, from: Array("draw of \(attempt.text) \(call)".utf8), notEndingIn: "9")
    }

    /// The digits for a flow that reserves the last of the drawn ones.
    private func redrawn(_ drawn: String, for call: String, of attempt: AttemptID) -> String {
        drawn.dropLast()
            + digits(
                1,
                from: Array("redraw of \(attempt.text) \(call)".utf8),
                notEndingIn: "9\(drawn.suffix(1))"
            )
    }

    /// Sets `draw`; a held call has only the digest and the length of its digits.
    package func compareWithDraw(_ callback: inout Callback) {
        guard let length = callback.shape?.length, CallSettings.drawnLengths.contains(Int(length)),
            let call = callback.call
        else { return }
        let (attempt, entered) = (callback.attempt, callback.digits)
        let drawn = drawnDigits(length, for: call, of: attempt)
        if digest(Array(drawn.utf8), of: attempt) == entered {
            callback.draw.length = length
        } else if digest(Array(redrawn(drawn, for: call, of: attempt).utf8), of: attempt) == entered
        {
            (callback.draw.length, callback.draw.redrawnKey) = (length, drawn.utf8.last ?? 0)
        }
        for form in draws(length, for: call, of: attempt)
        where digest(Array(form.digits.utf8), of: attempt) == entered {
            callback.draw.agentKeys = form.agentKeys
        }
    }

    private func digits(
        _ length: UInt8,
        from text: [UInt8],
        notEndingIn reserved: String,
        norBeginning: Bool = false
    ) -> String {
        // 128 bits for at most 16 digits leave no measurable bias.
        var number = key.authenticate(text).prefix(16).reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
        let all = Array("0123456789".utf8)
        let edges = all.filter { !reserved.utf8.contains($0) }
        let digits = (1...length).map { place -> UInt8 in
            let choices = place == length || place == 1 && norBeginning ? edges : all
            defer { number /= UInt128(choices.count) }
            return choices[Int(number % UInt128(choices.count))]
        }
        return String(bounded: digits)
    }

    package func sealed(code: String, of attempt: AttemptID, _ salt: Salt) -> [UInt8] {
        AESGCM.seal(Array(code.utf8), oneTimeKey: oneTimeKey(for: "code", of: attempt, salt))
    }

    package func destination(
        _ callee: Callee,
        of attempt: AttemptID,
        _ salt: Salt,
        in flow: FlowDefinition
    )
        -> Destination
    {
        let number = flow.hasCanonicalNumbers ? callee.phone : callee.number
        return Destination(
            digest: Array(key.authenticate(Array("phone number \(number)".utf8)).prefix(16)),
            sealed: AESGCM.seal(
                Array(callee.text.utf8),
                oneTimeKey: oneTimeKey(for: "number", of: attempt, salt)
            ),
            callingCode: UInt16(clamping: E164.split(callee.number).code)
        )
    }

    /// Returns `nil` if it was encrypted under another `digest_key`.
    package func callee(_ destination: Destination, of attempt: AttemptID, _ salt: Salt) -> Callee?
    {
        open(destination.sealed, as: "number", of: attempt, salt).map(Callee.init(text:))
    }

    private func open(_ sealed: [UInt8], as use: String, of attempt: AttemptID, _ salt: Salt)
        -> [UInt8]?
    {
        AESGCM.open(sealed, oneTimeKey: oneTimeKey(for: use, of: attempt, salt))
    }

    /// Each open draws a new salt, so no key encrypts twice.
    private func oneTimeKey(for use: String, of attempt: AttemptID, _ salt: Salt) -> [UInt8] {
        var text: [UInt8] = []
        text.append(joining: "key for the ", use, " of ", attempt.text, " ")
        salt.encode(into: &text)
        return key.authenticate(text)
    }

    /// The value of a URL's parameter that names a dial; only Verdict and the carrier know it.
    package func dialMark(_ dial: UInt8, of attempt: AttemptID) -> String {
        let number = String(dial)
        return number + "-" + token("dial " + number + " of ", attempt.text)
    }

    /// The dial that a query names with a valid mark.
    func dial(in query: Form?, of attempt: AttemptID?) -> UInt8? {
        guard let attempt, let mark = query?.first(StepQuery.dial),
            let dial = UInt8(String(asciiOnly: mark.prefix { $0 != UInt8(ascii: "-") })),
            constantTimeEqual(Array(mark), Array(dialMark(dial, of: attempt).utf8))
        else { return nil }
        return dial
    }

    /// Names an entry to its checker; other digits under the same key get another ID.
    package func checkID(of callback: Callback, digits: [UInt8]) -> String {
        let entry = "\(String(bounded: digits)) in \(callback.attempt.text)"
        return "msg_" + token("check of \(entry) \(callback.key.text)")
    }

    /// Lets the nodes count a person once without naming them; 32 bits tell a few people apart.
    package func personMark(_ name: String) -> String { String(token("person ", name).prefix(8)) }

    /// The `url_token` of the attempt's open.
    package func urlToken(of attempt: AttemptID) -> String { token("url of ", attempt.text) }

    /// The MAC of a URL that a document hands out, which no other platform accepts.
    ///
    /// A fixed URL names no attempt, so its MAC covers the call instead.
    package func stepToken(of attempt: AttemptID?, call: String, on provider: String, query: String)
        -> String
    {
        token(
            "step on \(provider) of \(attempt.map { "attempt \($0.text)" } ?? "call \(call)") \(query)"
        )
    }

    /// A password that is valid only with the URLs of the attempt's steps and dials.
    func password(of attempt: AttemptID?) -> String { token("password of \(attempt?.text ?? "")") }

    private func token(_ start: String, _ rest: String = "") -> String {
        var text: [UInt8] = []
        text.reserveCapacity(start.utf8.count + rest.utf8.count)
        text.append(utf8: start)
        text.append(utf8: rest)
        var code = key.authenticate(text)
        code.removeLast(code.count - 16)
        return Hex.string(code)
    }
}
