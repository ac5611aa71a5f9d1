internal import HTTP
internal import Verification

/// Twilio's language, which SignalWire and Telnyx speak too.
enum TwiML {
    static func response(_ script: CallScript) -> Response {
        XMLText.response(script, type: "text/xml") { verb, xml in
            switch verb {
            case .say(let speech): say(speech, &xml)
            case .pause(let seconds): xml.empty("Pause", ["length": "\(seconds)"])
            case .next(let url), .leave(let url):
                xml.element("Redirect", ["method": "POST"], text: url)
            case .hangup: xml.empty("Hangup")
            case .gather(let gather):
                xml.element(
                    "Gather",
                    [
                        "input": "dtmf", "numDigits": "\(gather.digits)",
                        "timeout": gather.timeout.map { "\($0)" },
                        // By default `#` ends the entry and is left out of it.
                        "finishOnKey": gather.takesSymbols ? "" : nil,
                        "action": gather.action, "method": "POST",
                    ]
                ) { if let prompt = gather.prompt { say(prompt, &$0) } }
            }
        }
    }

    private static func say(_ speech: Speech, _ xml: inout XMLText) {
        guard !speech.text.isEmpty else { return }
        xml.element(
            "Say",
            ["language": speech.language, "voice": speech.voiceName],
            text: speech.text
        )
    }
}
