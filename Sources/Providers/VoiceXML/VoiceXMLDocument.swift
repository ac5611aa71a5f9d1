internal import HTTP
internal import Verification

/// A script as one VoiceXML form: its prompts, then a field, a submit or the subdialog's return.
struct VoiceXMLDocument {
    private let script: CallScript
    private var prompts: [Speech] = []
    private var pause: UInt8?
    private var gather: CallScript.Gather?
    private var next: String?
    private var target = ""

    init(_ script: CallScript) {
        self.script = script
        for verb in script.verbs {
            switch verb {
            case .say(let speech): prompts.append(speech)
            case .pause(let seconds): pause = seconds
            case .gather(let asked):
                gather = asked
                if let prompt = asked.prompt { prompts.append(prompt) }
            case .next(let url): next = url
            case .leave(let url): target = url
            case .hangup: break
            }
        }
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
                    return xml.element("block") { xml in
                        play(&xml)
                        proceed(&xml)
                    }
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
            }
        }
        return xml.response(type: "application/voicexml+xml")
    }

    /// A browser plays prompts and notices a hang-up only while it waits for input, so a pause is a field too.
    private func field(_ xml: inout XMLText) {
        let seconds = gather.map { $0.timeout ?? 10 } ?? pause
        let timeout = seconds.map { "\($0)s" } ?? "100ms"
        let length = gather?.digits ?? 1
        let takesSymbols = gather?.takesSymbols == true
        xml.element(
            "field",
            [
                "name": gather.map { _ in "digits" },
                "type": takesSymbols ? nil : "digits?length=\(length)",
            ]
        ) { xml in
            xml.empty("property", ["name": "inputmodes", "value": "dtmf"])
            xml.empty("property", ["name": "timeout", "value": timeout])
            xml.empty("property", ["name": "interdigittimeout", "value": timeout])
            if takesSymbols {
                xml.empty("property", ["name": "termchar", "value": ""])
                anyKeys(length, &xml)
            }
            play(&xml)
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

    /// The built-in grammar has neither `*` nor `#`.
    private func anyKeys(_ count: UInt8, _ xml: inout XMLText) {
        xml.element("grammar", ["mode": "dtmf", "version": "1.0", "root": "keys"]) { xml in
            xml.element("rule", ["id": "keys"]) { xml in
                xml.element("item", ["repeat": "\(count)"]) { xml in
                    xml.element("one-of") { xml in
                        for key in "0123456789*#" { xml.element("item", text: String(key)) }
                    }
                }
            }
        }
    }

    private func play(_ xml: inout XMLText) {
        let bargeIn = gather != nil && gather?.prompt == nil ? "false" : nil
        for speech in prompts {
            xml.element("prompt", ["xml:lang": speech.language, "bargein": bargeIn]) { xml in
                guard let voice = speech.voiceName else { return xml.escape(speech.text) }
                xml.element("voice", ["name": voice], text: speech.text)
            }
        }
    }

    /// Goes to the next step, or else returns to the calling page.
    private func proceed(_ xml: inout XMLText) {
        if let next { return submit(next, &xml) }
        let results =
            [
                ("state", script.result), ("attempt", script.attempt?.text ?? ""), ("url", target),
            ] + (script.isFraud ? [("reason", DigitsCheck.fraud.name)] : [])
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
