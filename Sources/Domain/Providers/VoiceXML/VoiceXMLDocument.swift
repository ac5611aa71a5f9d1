internal import HTTP
internal import Verification

/// A script as one VoiceXML form: its prompts, then a field, a submit or the subdialog's return.
struct VoiceXMLDocument {
    private struct Prompt {
        var speech: Speech
        /// Seconds of silence before the words.
        var pause: UInt8?
        var allowsBargeIn = true
    }

    private let script: CallScript
    private var prompts: [Prompt] = []
    /// A pause that no words follow.
    private var pause: UInt8?
    private var gather: CallScript.Gather?
    private var next: String?
    private var target = ""

    init(_ script: CallScript) {
        self.script = script
        for verb in script.verbs {
            switch verb {
            case .say(let speech):
                prompts.append(Prompt(speech: speech, pause: pause))
                pause = nil
            case .pause(let seconds): pause = seconds
            case .gather(let asked): gather = asked
            case .next(let url): next = url
            case .leave(let url): target = url
            case .hangup, .sendDigits: break
            }
        }
        // Last words stay queued after the return, where a key for the calling page would cut them short.
        if gather != nil || next == nil {
            for index in prompts.indices { prompts[index].allowsBargeIn = false }
        }
        guard let speech = gather?.prompt else { return }
        // A browser discards buffered keys only at a prompt without barge-in.
        if let pause {
            prompts.append(
                Prompt(
                    speech: Speech("", language: speech.language),
                    pause: pause,
                    allowsBargeIn: false
                )
            )
        }
        prompts.append(Prompt(speech: speech))
    }

    var response: Response {
        var xml = XMLText(declaration: true)
        xml.element("vxml", ["version": "2.1", "xmlns": "http://www.w3.org/2001/vxml"]) { xml in
            xml.element("form") { xml in
                if script.verbs.isEmpty {
                    // The only notification is the hang-up, which the calling page must learn of too.
                    return xml.element("block") {
                        $0.empty("return", ["event": "connection.disconnect.hangup"])
                    }
                }
                guard gather != nil || next != nil else {
                    xml.element("block") { xml in
                        play(prompts, &xml)
                        proceed(&xml)
                    }
                    // The result stands, even if its words cannot be played.
                    return catchErrors(&xml, with: returnResult)
                }
                if gather == nil, pause == nil, prompts.isEmpty {
                    xml.element("block", content: proceed)
                } else {
                    field(&xml)
                }
                xml.element(
                    "catch",
                    ["event": "connection.disconnect.hangup telephone.disconnect.hangup"]
                ) {
                    submit(script.statusURL + "&event=hangup", &$0)
                }
                xml.element("catch", ["event": "error.badfetch"]) {
                    $0.empty("return", ["event": "error.badfetch"])
                }
                catchErrors(&xml) { returnToPage(state: "error", url: "", &$0) }
            }
        }
        return xml.response(type: "application/voicexml+xml; charset=utf-8")
    }

    /// A subdialog does not inherit the calling page's handlers, and the default one would end the call.
    private func catchErrors(_ xml: inout XMLText, with handler: (inout XMLText) -> Void) {
        xml.element("catch", ["event": "error"], content: handler)
    }

    /// A browser plays prompts and notices a hang-up only while it waits for input, so a pause is a field too.
    private func field(_ xml: inout XMLText) {
        let seconds = gather.map { $0.timeout ?? 10 } ?? pause
        let timeout = seconds.map { "\($0)s" } ?? "100ms"
        let length = gather?.digits ?? 1
        let hasGrammar =
            gather?.takesSymbols == true || gather?.singleKeys.isEmpty == false
            || gather?.minDigits != nil
        xml.element(
            "field",
            [
                "name": gather.map { _ in "digits" },
                "type": hasGrammar ? nil : "digits?length=\(length)",
            ]
        ) { xml in
            xml.empty("property", ["name": "inputmodes", "value": "dtmf"])
            xml.empty("property", ["name": "timeout", "value": timeout])
            xml.empty("property", ["name": "interdigittimeout", "value": timeout])
            if let gather, hasGrammar {
                if gather.takesSymbols { xml.empty("property", ["name": "termchar", "value": ""]) }
                if gather.minDigits != nil {
                    // Otherwise the `#` after an entry of full length stays buffered for the next field.
                    xml.empty("property", ["name": "termtimeout", "value": "2s"])
                }
                grammar(gather, &xml)
            }
            play(prompts, &xml)
            xml.element("filled") { xml in
                if let gather {
                    submit(gather.action, namelist: "digits", &xml)
                } else {
                    proceed(&xml)
                }
            }
            xml.element("noinput", content: proceed)
            xml.element("nomatch", content: proceed)
        }
    }

    /// The built-in grammar has one length, and neither `*` nor `#`.
    private func grammar(_ gather: CallScript.Gather, _ xml: inout XMLText) {
        func entry(_ xml: inout XMLText) {
            let lengths = (gather.minDigits.map { "\($0)-" } ?? "") + "\(gather.digits)"
            xml.element("item", ["repeat": lengths]) { xml in
                xml.element("one-of") { xml in
                    for key in gather.takesSymbols ? "0123456789*#" : "0123456789" {
                        xml.element("item", text: String(key))
                    }
                }
            }
        }
        xml.element("grammar", ["mode": "dtmf", "version": "1.0", "root": "keys"]) { xml in
            xml.element("rule", ["id": "keys"]) { xml in
                guard !gather.singleKeys.isEmpty else { return entry(&xml) }
                xml.element("one-of") { xml in
                    // An alternative is an item of its own, which repeats nothing.
                    xml.element("item", content: entry)
                    for key in gather.singleKeys { xml.element("item", text: key) }
                }
            }
        }
    }

    private func play(_ prompts: [Prompt], _ xml: inout XMLText) {
        for prompt in prompts {
            let speech = prompt.speech
            func words(_ xml: inout XMLText) {
                guard let voice = speech.voiceName else { return xml.escape(speech.text) }
                xml.element("voice", ["name": voice], text: speech.text)
            }
            let bargeIn = prompt.allowsBargeIn ? nil : "false"
            xml.element("prompt", ["xml:lang": speech.language, "bargein": bargeIn]) { xml in
                if let seconds = prompt.pause { xml.empty("break", ["time": "\(seconds)s"]) }
                guard let url = speech.recording else { return words(&xml) }
                // The words are spoken if the recording cannot be played.
                xml.element("audio", ["src": url], content: words)
            }
        }
    }

    /// Goes to the next step, or else returns to the calling page.
    private func proceed(_ xml: inout XMLText) {
        if let next { submit(next, &xml) } else { returnResult(&xml) }
    }

    private func returnResult(_ xml: inout XMLText) {
        returnToPage(state: script.result, url: target, &xml)
    }

    private func returnToPage(state: String, url: String, _ xml: inout XMLText) {
        let results =
            [("state", state), ("attempt", script.attempt?.text ?? ""), ("url", url)]
            + (script.isFraud ? [("reason", DigitsCheck.fraud.name)] : [])
        for (name, value) in results {
            // An ECMAScript string; the values are visible ASCII.
            let escaped = value.map { $0 == "'" || $0 == "\\" ? "\\\($0)" : String($0) }.joined()
            xml.empty("var", ["name": name, "expr": "'\(escaped)'"])
        }
        xml.empty("return", ["namelist": results.map(\.0).joined(separator: " ")])
    }

    private func submit(_ url: String, namelist: String? = nil, _ xml: inout XMLText) {
        xml.empty(
            "submit",
            ["next": url, "method": "post", "namelist": namelist, "fetchtimeout": "10s"]
        )
    }
}
