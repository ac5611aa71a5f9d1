package import Findings
import HTTP

/// A report is JSON, so that a reader can pass over what a later release adds.
extension NodeReport {
    package var bytes: [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.findings(findings, withSubjects: true)
        json.results("opens", opens)
        for (name, group) in [("checks", checks), ("deliveries", deliveries)] {
            json.key(name)
            json.beginObject()
            for (service, results) in group { json.results(service, results) }
            json.endObject()
        }
        json.key("fingerprints")
        json.beginObject()
        for (name, hash) in fingerprints { json.member(name, hash) }
        json.endObject()
        json.endObject()
        return json.bytes
    }

    /// Leaves out whatever it cannot read.
    package init(_ bytes: [UInt8]) {
        self.init()
        guard let root = try? JSONParser.parse(bytes, as: .json).value else { return }
        findings = root["findings"].items.compactMap(Finding.init)
        opens = RecentResults(root["opens"])
        checks = root["checks"].members.mapValues(RecentResults.init)
        deliveries = root["deliveries"].members.mapValues(RecentResults.init)
        fingerprints = root["fingerprints"].members.compactMapValues(\.text)
    }
}

extension JSONText {
    mutating func findings(_ findings: [Finding], withSubjects: Bool) {
        key("findings")
        beginArray()
        for finding in findings {
            beginObject()
            member("code", finding.code)
            member("severity", finding.severity.rawValue)
            member("text", finding.text)
            member("remedy", finding.remedy)
            if let node = finding.node { member("node", node) }
            if let command = finding.command { member("command", command) }
            if let since = finding.since { member("since", since) }
            if let attempt = finding.attempt { member("attempt", attempt) }
            if withSubjects, let subject = finding.subject { member("subject", subject) }
            endObject()
        }
        endArray()
    }

    fileprivate mutating func results(_ name: String, _ results: RecentResults) {
        key(name)
        beginObject()
        key("successes")
        beginArray()
        for time in results.successes { integer(time) }
        endArray()
        key("failures")
        beginArray()
        for failure in results.failures {
            beginObject()
            member("time", failure.time)
            member("reason", failure.reason)
            if let person = failure.person { member("person", person) }
            endObject()
        }
        endArray()
        endObject()
    }
}

extension Finding {
    fileprivate init?(_ json: JSONNode) {
        guard let code = json["code"].text, let text = json["text"].text,
            let severity = json["severity"].text.flatMap(Severity.init(rawValue:)),
            let remedy = json["remedy"].text
        else { return nil }
        self.init(
            code: code,
            severity: severity,
            text: text,
            remedy: remedy,
            node: json["node"].number.map { Int($0) },
            command: json["command"].text
        )
        subject = json["subject"].text
        attempt = json["attempt"].text
    }
}

extension RecentResults {
    fileprivate init(_ json: JSONNode) {
        self.init(
            successes: json["successes"].items.compactMap(\.number),
            failures: json["failures"].items.compactMap { failure in
                failure["time"].number.map {
                    Failure(
                        time: $0,
                        reason: failure["reason"].text ?? "",
                        person: failure["person"].text
                    )
                }
            }
        )
    }
}

extension JSONNode {
    /// No sum of two such numbers overflows.
    private static let largestNumber: Int128 = 1 << 60

    fileprivate subscript(name: String) -> JSONNode { members[name] ?? .null }

    fileprivate var members: [String: JSONNode] {
        guard case .object(let entries) = self else { return [:] }
        return Dictionary(entries.map { ($0.name, $0.value) }) { first, _ in first }
    }

    fileprivate var items: [JSONNode] {
        if case .array(let entries) = self { entries.map(\.value) } else { [] }
    }

    fileprivate var text: String? { if case .string(let text) = self { text } else { nil } }

    fileprivate var number: Int64? {
        guard case .integer(let value) = self, value.magnitude < Self.largestNumber else {
            return nil
        }
        return Int64(value)
    }
}
