internal import HTTP
internal import Verification

/// Vonage's language: a list of actions, at whose end the call is hung up.
enum NCCO {
    static func response(_ script: CallScript) -> Response {
        // An empty list could end the call.
        guard !script.verbs.isEmpty else { return Response(status: 200, contentType: "text/plain") }
        var json = JSONText()
        json.beginArray()
        verbs: for verb in script.verbs {
            switch verb {
            case .say(let speech): talk(speech, &json)
            case .pause(let seconds):
                json.object {
                    $0.member("action", "talk")
                    $0.member("text", "<speak><break time='\(min(seconds, 10))s'/></speak>")
                }
            case .next(let url), .leave(let url):
                // There is no redirect, but the response to a notification replaces the actions.
                json.object { json in
                    json.member("action", "notify")
                    // A notification need not name its call.
                    json.member("payload") { $0.member("call", script.call) }
                    post(to: url, &json)
                }
            // The create-call request has them.
            case .sendDigits: break
            case .hangup: break verbs
            case .gather(let gather):
                if let prompt = gather.prompt { talk(prompt, bargeIn: true, &json) }
                json.object { json in
                    json.member("action", "input")
                    json.member("type", listOf: "dtmf")
                    json.member("dtmf") {
                        $0.member("maxDigits", gather.digits)
                        $0.member("timeOut", min(gather.timeout ?? 10, 10))
                        $0.member("submitOnHash", !gather.takesSymbols)
                    }
                    post(to: gather.action, &json)
                }
                // Silence is posted too, and later actions would run after an empty response.
                break verbs
            }
        }
        json.endArray()
        return Response(status: 200, contentType: "application/json", body: json.bytes)
    }

    private static func talk(_ speech: Speech, bargeIn: Bool = false, _ json: inout JSONText) {
        if let url = speech.recording {
            return json.object {
                $0.member("action", "stream")
                $0.member("streamUrl", listOf: url)
                if bargeIn { $0.member("bargeIn", true) }
            }
        }
        var part = speech
        for text in parts(of: speech.text) {
            part.text = text
            json.object {
                $0.member("action", "talk")
                $0.member("text", part.plainText)
                $0.member("language", speech.language)
                // Vonage numbers the voices of each language.
                if let style = UInt8(speech.voice) { $0.member("style", style) }
                if bargeIn { $0.member("bargeIn", true) }
            }
        }
    }

    /// A `talk` has at most 1,500 characters, which variables can exceed; parts end at a space if they can.
    private static func parts(of text: String) -> [String] {
        let limit = 1400
        var parts: [String] = []
        var rest = Array(text.unicodeScalars)[...]
        while !rest.isEmpty {
            var part = rest.prefix(limit)
            if rest.count > limit, let space = part.lastIndex(of: " ") { part = part[...space] }
            parts.append(String(String.UnicodeScalarView(part)))
            rest = rest[part.endIndex...]
        }
        return parts
    }

    private static func post(to url: String, _ json: inout JSONText) {
        json.member("eventUrl", listOf: url)
        json.member("eventMethod", "POST")
    }
}
