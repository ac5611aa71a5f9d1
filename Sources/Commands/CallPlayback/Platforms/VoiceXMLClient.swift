import HTTP
import Providers

/// A VoiceXML browser that runs Verdict's pages as a subdialog.
struct VoiceXMLClient: PlatformClient {
    let name = VoiceXMLProvider.name
    let needsURLToken = true

    /// A hang-up is reported only to a document's `hangupLink`.
    func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest? {
        let query = try? Form(query: link.url.query)
        switch event.kind {
        case .first:
            // The calling page passes both in its namelist.
            return PlatformRequest(
                CallURL(origin: link.url.origin, target: String(link.url.path)),
                form: [("t", query?.firstText("t") ?? ""), ("call", event.call)]
            )
        case .gathered(let digits):
            // A grammar other than the built-in one returns its keys with spaces between them.
            let keys = digits.map(String.init).joined(
                separator: digits.allSatisfy(\.isNumber) ? "" : " "
            )
            return PlatformRequest(link.url, form: [("digits", keys)])
        case .redirect: return PlatformRequest(link.url, form: [])
        case .status(.ended) where query?.firstText("event") == "hangup":
            return PlatformRequest(link.url, form: [])
        case .status: return nil
        }
    }

    func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument {
        guard let form = try XMLElement.parse(body, root: "vxml").first("form") else {
            throw DocumentError("the page has no <form>")
        }
        var steps: [CallDocument.Step] = []
        var hangupLink: CallLink?
        for item in form.children {
            switch item.name {
            case "block": steps += try run(item, url)
            case "field": steps += try field(item, url)
            case "catch":
                let events = item["event"]?.split(separator: " ") ?? []
                guard events.contains("connection.disconnect.hangup") else { continue }
                hangupLink = CallLink(try url.resolve(item.first("submit")?["next"]))
            default: throw item.unsupported
            }
        }
        var document = try CallDocument(steps: steps)
        document.hangupLink = hangupLink
        return document
    }

    private func speech(_ prompt: XMLElement) -> CallDocument.Speech {
        if let audio = prompt.first("audio") { return .recording(audio["src"]) }
        return CallDocument.Speech(text: prompt.text, language: prompt["xml:lang"])
    }

    /// Verdict writes a break only at the start of a prompt.
    private func play(_ prompt: XMLElement) -> [CallDocument.Step] {
        let seconds = prompt.first("break")?["time"].flatMap { Int($0.dropLast()) }
        let words: [CallDocument.Step] = speech(prompt).text.isEmpty ? [] : [.say(speech(prompt))]
        return (seconds.map { [.pause(seconds: $0)] } ?? []) + words
    }

    private func field(_ field: XMLElement, _ url: CallURL) throws(DocumentError)
        -> [CallDocument.Step]
    {
        func property(_ name: String) -> String? {
            field.all("property").first { $0["name"] == name }?["value"]
        }
        guard let noInput = field.first("noinput") else {
            throw DocumentError("a <field> without <noinput> would ask for ever")
        }
        let afterSilence = try run(noInput, url)
        let prompts = field.all("prompt")
        guard let submit = field.first("filled")?.first("submit"), let name = field["name"],
            submit["namelist"] == name
        else {
            // A field whose keys go nowhere is a pause; `100ms` counts as none.
            var steps = prompts.flatMap(play)
            if let timeout = property("timeout"), let seconds = Int(timeout.dropLast()) {
                steps.append(.pause(seconds: seconds))
            }
            return steps + afterSilence
        }
        let builtIn = field["type"]?.split(separator: "=").last.flatMap { Int($0) }
        let rule = field.first("grammar")?.first("rule")
        let choices = rule?.first("one-of")?.children ?? []
        let repeats = (choices.first ?? rule)?.first("item")?["repeat"]
        // `6`, or a range such as `4-8`.
        let lengths = builtIn.map { [$0] } ?? repeats?.split(separator: "-").compactMap { Int($0) }
        let gather = CallDocument.Gather(
            prompts: prompts.filter { $0["bargein"] != "false" }.map(speech),
            maxDigits: lengths?.last ?? .max,
            minDigits: lengths?.first ?? 1,
            endsAtHash: (property("termchar") ?? "#") == "#",
            action: CallLink(try url.resolve(submit["next"])),
            singleKeys: choices.dropFirst().map(\.text)
        )
        return prompts.filter { $0["bargein"] == "false" }.flatMap(play) + [.gather(gather)]
            + afterSilence
    }

    /// Runs executable content.
    private func run(_ content: XMLElement, _ url: CallURL) throws(DocumentError)
        -> [CallDocument.Step]
    {
        var steps: [CallDocument.Step] = []
        var variables: [String: String] = [:]
        for element in content.children {
            switch element.name {
            case "prompt": steps += play(element)
            case "var": variables[element["name"] ?? ""] = string(ofLiteral: element["expr"] ?? "")
            case "submit": steps.append(.redirect(CallLink(try url.resolve(element["next"]))))
            case "return":
                steps.append(.return(state: variables["state"] ?? "", url: variables["url"] ?? ""))
            default: throw element.unsupported
            }
        }
        return steps
    }

    /// The value of an ECMAScript string literal.
    private func string(ofLiteral literal: String) -> String {
        var rest = literal.dropFirst().dropLast()
        var text = ""
        while let character = rest.popFirst() {
            text.append(character == "\\" ? rest.popFirst() ?? character : character)
        }
        return text
    }
}
