import API
import Configuration
import HTTP
import Providers
import Verification

/// JSON, JSON5 and forms, alone and as bodies of the API: a choice of reader, and the text.
struct BodiesTarget: FuzzTarget {
    static let name = "bodies"
    static let dictionaryFolders = ["JSON", "Bodies", "Pronunciation"]

    private enum Reader: UInt8, CaseIterable {
        case json, form, open, callback, transfer
    }

    private let attempt: AttemptID
    private let bodies: BodyReader

    /// The flows are those of the newest release's backup.
    init() throws {
        var flows: [String: ConfiguredFlow] = [:]
        for case .defineFlow(let flow) in try ReleasedBackup(level: .floor).commands() {
            var settings = FlowSettings(name: flow.name, kind: flow.kind)
            (settings.call, settings.digits) = (flow.call, Int(flow.digits))
            settings.decimalMark = "."
            flows[flow.name] = ConfiguredFlow(settings)
        }
        attempt = try Example.attempt()
        bodies = BodyReader(
            flow: { flows[$0 ?? "login"] },
            allowsTarget: { $0.hasPrefix("https://bank.example/") },
            keys: Example.keys
        )
    }

    func seeds() -> [[UInt8]] {
        let texts: [(Reader, String)] = [
            (.json, #"{"a":[1,-0.5e3,true,false,null],"b":{"c":"é\n\u00e9\ud83d\ude00"}}"#),
            (.json, "// a\n{a: 'b\\x41', c: [0x1F, +.5,], /* d */}"),
            (.form, "a=1&b=%C3%A9+x&a&=&c=d=e"),
            (
                .open,
                """
                {"flow":"login","subject":"user-8472","expires_in":300,"call":"CA1",\
                "challenge":{"digits":"482913","max_tries":5},\
                "targets":{"verified":"https://bank.example/ok"}}
                """
            ),
            (
                .open,
                """
                {"flow":"payment","subject":"a","variables":{"amount":"120.50 EUR","payee":"Ann"},\
                "language":"en-US","dial":{"to":"+15555550101","extension":"1,2","carrier":"a"}}
                """
            ),
            (.open, "flow=login&subject=a&challenge.digits=482913&expires_in=300"),
            (
                .callback,
                """
                {"call":"CA5ef8","event":"digits","sequence":3,"digits":"482913",\
                "occurred_at":"2026-11-23T17:52:06.562+01:00","channel":"sms"}
                """
            ),
            (.callback, "call=CA1&event=ended&status=completed"),
            (.transfer, #"{"node":2}"#),
        ]
        return texts.map { [$0.rawValue] + $1.bytes }
    }

    func run(_ input: [UInt8]) throws -> Bool {
        var rest = input[...]
        let reader = rest.take(oneOf: Reader.allCases)
        let text = Array(rest)
        let isJSON = text.first == UInt8(ascii: "{")
        let type = isJSON ? "application/json" : "application/x-www-form-urlencoded"
        let headers = Headers([("Content-Type", type)])
        let request = Request(method: .post, target: "/", headers: headers, body: text)
        do {
            switch reader {
            case .json: return try readJSON(text)
            case .form: return try readForm(text)
            case .open: _ = try bodies.open(attempt, request, origin: Example.origin)
            case .callback:
                let read = try bodies.callback(attempt, request, origin: Example.origin)
                try read.callback.checkDecodes()
            case .transfer: _ = try BodyReader.transfer(request)
            }
            return true
        } catch let problem as Problem {
            try check((try? JSONParser.parse(problem.body, as: .json)) != nil, "a problem is JSON")
            return false
        }
    }

    private func readJSON(_ text: [UInt8]) throws -> Bool {
        let relaxed = Self.rewritten(text, as: .json5)
        guard let strict = Self.rewritten(text, as: .json) else { return relaxed != nil }
        try check(relaxed == strict || Self.isOverLimit(text), "JSON means the same as JSON5")
        try check(Self.rewritten(strict, as: .json) == strict, "written JSON parses to its value")
        return true
    }

    private func readForm(_ text: [UInt8]) throws -> Bool {
        guard let form = try? Form(text) else { return false }
        let written = Self.write(form)
        try check(Self.write(try Form(written)) == written, "a written form parses to its fields")
        var signed: [UInt8] = []
        form.appendSorted(to: &signed)
        return true
    }

    private static func write(_ form: Form) -> [UInt8] {
        (0..<form.count).map {
            "\(PercentEncoding.encode(form.name($0)))=\(PercentEncoding.encode(form.value($0)))"
        }.joined(separator: "&").bytes
    }

    /// Only JSON5, which settings use, limits the length of a name and of a run of marks.
    private static func isOverLimit(_ text: [UInt8]) -> Bool {
        do throws(JSONSyntaxError) {
            _ = try JSONParser.parse(text, as: .json5)
            return false
        } catch {
            return error.problem.hasSuffix(" bytes") || error.problem.hasSuffix(" marks in a row")
        }
    }

    private static func rewritten(_ text: [UInt8], as dialect: JSONParser.Dialect) -> [UInt8]? {
        guard let root = try? JSONParser.parse(text, as: dialect) else { return nil }
        var json = JSONText()
        write(root.value, to: &json)
        return json.bytes
    }

    private static func write(_ node: JSONNode, to json: inout JSONText) {
        switch node {
        case .null: json.null()
        case .bool(let value): json.bool(value)
        case .integer(let value): json.integer(value)
        case .string(let value): json.string(value)
        // The parser keeps no value of these.
        case .fraction, .outOfRange: json.string(node.kind)
        case .array(let entries):
            json.beginArray()
            for entry in entries { write(entry.value, to: &json) }
            json.endArray()
        case .object(let entries):
            json.beginObject()
            for entry in entries {
                json.key(entry.name)
                write(entry.value, to: &json)
            }
            json.endObject()
        }
    }
}
