import Foundation
import HTTP
import Testing

/// What a response tells a call to do, read back from any platform's language.
struct Document {
    let response: Response
    /// The names of the elements or actions, in order.
    private(set) var structure: [String] = []
    private(set) var spoken: [String] = []
    /// Words, recordings' URLs and pauses (`1s`), in order.
    private(set) var played: [String] = []
    private(set) var voices: [String] = []
    private(set) var gatherURL: String?
    private(set) var gatherLength: Int?
    private(set) var gatherTimeout: Int?
    /// A key can cut a prompt short.
    private(set) var isInterruptible = false
    /// The prompts that no key can cut short.
    private(set) var spokenInFull: [String] = []
    /// Verdict's URL that the call requests if no key is pressed.
    private(set) var next: String?
    /// The bank's URL that the call is sent to.
    private(set) var target: String?
    private(set) var hangUpURL: String?
    /// `user:password` for the document's own URLs.
    private(set) var login: String?
    private(set) var fallbackURL: String?
    private(set) var fallbackLogin: String?

    var endsCall: Bool { gatherURL == nil && next == nil && target == nil }
    var text: String { String(decoding: response.body, as: UTF8.self) }

    /// `url` is the request's; relative URLs are resolved against it.
    init(_ response: Response, from url: String) throws {
        self.response = response
        let isJSON = response.contentType == "application/json"
        for element in try isJSON ? Element.actions(response.body) : Element.tags(text) {
            structure.append(element.name)
            read(element) { URL(string: $0, relativeTo: URL(string: url))?.absoluteString }
        }
    }

    private mutating func read(_ element: Element, resolve: (String) -> String?) {
        if let user = element["username"], let password = element["password"] {
            login = "\(user):\(password)"
        }
        if let voice = element.name == "voice" ? element["name"] : element["voice", "style"] {
            voices.append(voice)
        }
        if let url = element["gatherFallbackUrl", "redirectFallbackUrl"] {
            fallbackURL = resolve(url)
            fallbackLogin =
                "\(element["fallbackUsername"] ?? ""):\(element["fallbackPassword"] ?? "")"
        }
        let words = spoken.count
        defer {
            played += spoken[words...]
            if !isInterruptible { spokenInFull += spoken[words...] }
        }
        var link: String?
        switch element.name {
        case "Play", "PlayAudio", "play", "stream", "audio":
            played.append(element["src", "url", "streamUrl", "text"] ?? "")
            if gatherURL != nil || element["bargeIn"] != nil { isInterruptible = true }
        case "Pause", "Wait", "pause", "break":
            played.append("\(Self.number(in: element["length", "duration", "time"] ?? ""))s")
            if let text = element["text"] { spoken.append(text) }
        case "talk" where element["text"]?.hasPrefix("<speak><break") == true:
            played.append("\(Self.number(in: element["text"] ?? ""))s")
        case "Say", "Speak", "SpeakSentence", "prompt", "voice", "say", "talk":
            if let text = element["text"] { spoken.append(text) }
            let isInField = element.name == "prompt" && element["bargein"] != "false"
            if gatherURL != nil || element["bargeIn"] != nil || isInField { isInterruptible = true }
        case "Gather", "GetDigits", "gather", "input":
            gatherURL = element["action", "gatherUrl", "actionHook", "eventUrl"].flatMap(resolve)
            gatherLength = element["numDigits", "maxDigits"].flatMap { Int($0) }
            gatherTimeout = element["timeout", "firstDigitTimeout", "timeOut"].flatMap { Int($0) }
            if let text = element["text"] {
                spoken.append(text)
                isInterruptible = true
            } else if let url = element["url"] {
                played.append(url)
                isInterruptible = true
            }
        case "Redirect", "redirect", "notify":
            link = element["text", "redirectUrl", "actionHook", "eventUrl"]
        case "field", "item":
            gatherLength = element["type", "repeat"].map(Self.number) ?? gatherLength
        case "property" where element["name"] == "timeout":
            gatherTimeout = element["value"].map(Self.number)
        case "submit" where element["namelist"] == "digits":
            gatherURL = element["next"].flatMap(resolve)
        case "submit" where element["next"]?.hasSuffix("event=hangup") == true:
            hangUpURL = element["next"].flatMap(resolve)
        case "submit": link = element["next"]
        case "var" where element["name"] == "url" && element["expr"] != "''":
            link = element["expr"].map { String($0.dropFirst().dropLast()) }
        default: break
        }
        guard let link else { return }
        if link.hasPrefix("https://bank.example/") { target = link } else { next = resolve(link) }
    }

    private static func number(in text: String) -> Int { Int(text.filter(\.isNumber)) ?? 0 }
}

/// An XML element or a JSON action, with its attributes, text or nested members as one dictionary.
private struct Element {
    var name: String
    var values: [String: String] = [:]

    /// The first of the names that it has.
    subscript(names: String...) -> String? { names.compactMap { values[$0] }.first }

    /// Expects that every element is closed, and that text and attributes have no markup.
    static func tags(_ text: String) throws -> [Element] {
        var elements: [Element] = []
        var open: [String] = []
        for piece in text.components(separatedBy: "<").dropFirst() where !piece.hasPrefix("?") {
            let halves = piece.components(separatedBy: ">")
            try #require(halves.count == 2, "\(text)")
            if piece.hasPrefix("/") {
                let closed = open.popLast()
                #expect(closed == String(halves[0].dropFirst()), "\(text)")
                continue
            }
            var element = Element(name: String(piece.prefix { !" />".contains($0) }))
            if !halves[0].hasSuffix("/") { open.append(element.name) }
            let parts = halves[0].components(separatedBy: "\"")
            for index in stride(from: 1, to: parts.count, by: 2) {
                let name = try #require(parts[index - 1].split(separator: " ").last)
                element.values[String(name.dropLast())] = unescaped(parts[index])
            }
            if !halves[1].isEmpty { element.values["text"] = unescaped(halves[1]) }
            elements.append(element)
        }
        #expect(open.isEmpty, "\(text)")
        return elements
    }

    private static func unescaped(_ text: String) -> String {
        let entities = [
            ("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#39;", "'"), ("&amp;", "&"),
        ]
        #expect(!entities.reduce(text) { $0.replacing($1.0, with: "") }.contains("&"), "\(text)")
        return entities.reduce(text) { $0.replacing($1.0, with: $1.1) }
    }

    static func actions(_ bytes: [UInt8]) throws -> [Element] {
        func add(_ name: String, _ node: JSONNode, to values: inout [String: String]) {
            switch node {
            case .string(let text): values[name] = text
            case .bool(let value): values[name] = "\(value)"
            case .integer(let number): values[name] = "\(number)"
            case .array(let items): for item in items { add(name, item.value, to: &values) }
            case .object(let members):
                for each in members { add(each.name, each.value, to: &values) }
            default: break
            }
        }
        guard case .array(let items) = try JSONParser.parse(bytes, as: .json).value else {
            Issue.record("a document must be a list of actions")
            return []
        }
        return items.map { item in
            var values: [String: String] = [:]
            add("", item.value, to: &values)
            let name = values.removeValue(forKey: "verb") ?? values.removeValue(forKey: "action")
            return Element(name: name ?? "", values: values)
        }
    }
}
