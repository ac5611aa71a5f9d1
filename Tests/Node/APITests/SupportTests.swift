@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Journal
import Replica
import Testing
import Verification

extension VirtualCluster {
    private struct Page: Decodable {
        struct Attempt: Decodable { let attempt: String }
        let attempts: [Attempt]
        let next: String?
    }

    fileprivate func disputed(_ query: String = "", as client: String = "portal", at node: Int = 1)
        throws -> [String]
    {
        var found: [String] = []
        var cursor: String? = ""
        while let next = cursor {
            let page: Page = try decode(
                send(as: client, "GET", "/v1/attempts?disputed=true\(query)\(next)", at: node)
            )
            found += page.attempts.map(\.attempt)
            cursor = page.next.map { "&cursor=\($0)" }
        }
        return found
    }

    fileprivate func claim(_ outcome: String, for attempt: String, key: String) throws {
        try report(attempt, #"{"event":"outcome","outcome":"\#(outcome)"}"#, key: key)
    }

    fileprivate func addDisputes(_ numbers: Range<Int>) throws {
        for attempt in numbers.map({ "va_\($0)" }) {
            try begin(attempt)
            for outcome in ["verified", "rejected"] {
                try claim(outcome, for: attempt, key: outcome)
            }
        }
    }
}

@Suite("what support staff need")
struct SupportTests {
    @Test(
        "the list has the disputed attempts and no others, from memory and from data files",
        arguments: [false, true]
    )
    func disputes(usesFiles: Bool) throws {
        var random = SeededGenerator(seed: 9)
        try withCluster(starts: false) { cluster in
            if usesFiles { cluster.useDataFiles() }
            try cluster.startWithClients()
            let attempts = (0..<120).map { "\(random.chance(percent: 30) ? "app" : "login")_\($0)" }
            var middle = ""
            for attempt in attempts {
                if attempt == attempts[60] {
                    middle = RFC3339.string(milliseconds: cluster.replicas.wall(0).milliseconds)
                }
                try cluster.begin(
                    attempt,
                    flow: String(attempt.prefix { $0 != "_" }),
                    #""subject":"ann","#
                )
                if random.chance(percent: 30) {
                    try Phone(cluster, attempt, call: attempt).hangUp()
                }
                try cluster.claim("rejected", for: attempt, key: "first")
            }
            for attempt in attempts.shuffled(using: &random) {
                switch random.below(6) {
                case 0: try cluster.claim("verified", for: attempt, key: "second")
                case 1: try cluster.claim("verified", for: attempt, key: "first")
                case 2:
                    try cluster.report(
                        attempt,
                        #"{"event":"digits","digits":"482913"}"#,
                        key: "late"
                    )
                case 3: try cluster.claim("rejected", for: attempt, key: "second")
                case 4: try cluster.cancel(attempt)
                default: break
                }
            }
            cluster.replicas.run(for: .seconds(5))
            for attempt in attempts.suffix(15) {
                _ = try cluster.send(as: "oncall", "POST", "/v1/attempts/\(attempt)/erase")
            }
            let expected = try attempts.reversed().filter {
                try cluster.get("/v1/attempts/\($0)", at: 3).text.contains(#""disputes""#)
            }
            #expect((30..<80).contains(expected.count))
            #expect(cluster.replicas.look(0) { $0.machine.residentCount < 60 } == usesFiles)
            #expect(try cluster.disputed() == expected)
            try cluster.startAll()
            #expect(try cluster.disputed("&limit=3", at: 2) == expected)
            #expect(
                try cluster.disputed("&since=\(middle)")
                    == expected.filter(attempts[60...].contains)
            )
            #expect(
                try cluster.disputed("&limit=2", as: "shop")
                    == expected.filter { $0.hasPrefix("app") }
            )
        }
    }

    @Test("a list loses nothing to checkpoints and compactions, and gets 503 for a corrupt file")
    func changingFiles() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.startWithClients()
            try cluster.addDisputes(0..<60)
            cluster.replicas.run(for: .seconds(2))
            let request = Wire.request(
                "GET",
                "/v1/attempts?disputed=true&limit=1000",
                token: cluster.document.tokens.read
            )
            let lists = try (60..<260).map { number in
                let connection = try cluster.connect(1)
                try connection.send(request)
                try cluster.addDisputes(number..<number + 1)
                return connection
            }
            for list in lists {
                let page = try list.answer().body
                // The oldest come last.
                let oldest = page.split(separator: UInt8(ascii: "\"")).filter {
                    $0.starts(with: "va_".utf8)
                }.suffix(60)
                #expect(
                    oldest.map { String(decoding: $0, as: UTF8.self) }
                        == (0..<60).reversed().map { "va_\($0)" }
                )
            }
            cluster.replicas.run(for: .seconds(5))
            for file in try cluster.replicas.members[0].disk.list() where file.hasSuffix(".run") {
                try cluster.replicas.members[0].disk.flip(file, at: 80)
            }
            #expect(try cluster.get("/v1/attempts?disputed=true", at: 1).status == 503)
        }
    }

    @Test(
        "a bad search for disputes names its fault",
        arguments: [
            ("disputed=false", "disputed"), ("disputed=true&since=yesterday", "since"),
            ("disputed=true&subject=ann", "query"),
            ("state=open&since=2026-01-01T00:00:00Z", "since"),
            ("disputed=true&cursor=00", "cursor"),
        ]
    )
    func badSearch(query: String, field: String) throws {
        try withCluster(nodes: 1) { cluster in
            let response = try cluster.get("/v1/attempts?\(query)", at: 1)
            #expect(response.status == 400 && response.text.contains(#""field":"\#(field)""#))
        }
    }

    @Test("the scope unlock allows nothing else, and an unlock says if it has lifted a fraud lock")
    func unlock() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.add(clients: [
                "support": "scopes: ['unlock']", "auditor": "scopes: ['read']",
            ])
            try cluster.start(
                flows: "pay: { kind: 'approve', on_machine: 'continue', fraud_lock_seconds: 600 }"
            )
            _ = try cluster.open("va_1", at: 1, body: #"{"flow":"pay","subject":"ann"}"#)
            let phone = Phone(cluster, "va_1")
            try phone.post()
            try phone.press("9")
            for token in [VirtualCluster.token(of: "auditor"), cluster.document.tokens.read] {
                let refusal = try cluster.send(
                    "POST",
                    "/v1/subjects/ann/unlock",
                    at: 1,
                    token: token
                )
                #expect(refusal.status == 403 && refusal.text.contains(#"lacks the scope unlock""#))
                #expect(refusal.headers.first("www-authenticate")?.hasSuffix(#""unlock""#) == true)
            }
            for path in [
                "/v1/subjects/ann/erase", "/v1/attempts/va_1/erase", "/v1/backups",
                "/v1/cluster/leader",
            ] {
                #expect(try cluster.send(as: "support", "POST", path).status == 403)
            }
            #expect(try cluster.send(as: "support", "GET", "/v1/subjects/ann").status == 403)
            for wasLocked in [true, false] {
                let text = try cluster.send(as: "support", "POST", "/v1/subjects/ann/unlock").text
                #expect(
                    text.contains(#""locked":false"#)
                        && text.contains(#""fraud_lock_lifted":true"#) == wasLocked
                )
                #expect(
                    try cluster.log(1).contains(
                        "client=support subject_of_attempt=va_1 fraud_lock_lifted=\(wasLocked)"
                    )
                )
            }
            try cluster.edit(cluster.secretsFile) {
                $0.replacing("['unlock']", with: "['unlock'], flows: ['pay']")
            }
            #expect(throws: (any Error).self) { try cluster.reload(1) }
        }
    }
}
