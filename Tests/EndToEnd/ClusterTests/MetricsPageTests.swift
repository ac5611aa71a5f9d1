@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Server
import Testing

extension ClusterTests {
    @Suite("the metrics page")
    struct MetricsPage {
        private let digits = TwilioCallback.gathered(LocalCluster.digits)

        @Test("counters start at 0, and count what the node has answered")
        func counters() throws {
            try withCluster(nodes: 1) { cluster in
                let fresh = try cluster.scrape(1)
                #expect(try cluster.open("va_1", at: 1).status == 201)
                #expect(
                    try cluster.open("va_1", at: 1, body: LocalCluster.longOpenBody).status == 409
                )
                for _ in 1...2 { _ = try cluster.twilio(digits, of: "va_1", at: 1) }
                #expect(try cluster.get("/nothing", at: 1).status == 404)
                let page = try cluster.scrape(1)
                let counts: [(String, [String: String], Double)] = [
                    ("http_requests_total", ["route": "open_attempt", "status": "201"], 1),
                    ("http_requests_total", ["route": "none", "status": "404"], 1),
                    ("http_request_duration_seconds_count", ["route": "open_attempt"], 2),
                    ("callbacks_total", ["disposition": "accepted"], 1),
                    ("callbacks_total", ["disposition": "repeated"], 1),
                    ("callbacks_total", ["disposition": "late"], 0),
                    ("outcomes_total", ["state": "verified"], 1),
                    ("refusals_total", ["reason": "opened_differently"], 1),
                ]
                for (name, labels, count) in counts {
                    #expect(fresh.value("verdict_" + name, labels) == 0, "\(name) \(labels)")
                    #expect(page.value("verdict_" + name, labels) == count, "\(name) \(labels)")
                }
                for (name, family) in page.families where family.kind == "counter" {
                    #expect(
                        fresh.families[name]?.samples.map(\.labels) == family.samples.map(\.labels)
                    )
                }
                for name in [
                    "journal_sync_duration_seconds_sum", "loop_turn_duration_seconds_count",
                    "loop_turn_longest_seconds", "replica_turn_duration_seconds_count",
                    "replica_turn_longest_seconds",
                ] {
                    #expect(page.value("verdict_" + name) ?? 0 > 0, "\(name)")
                }
            }
        }

        @Test("gauges show the node, its role and its peers")
        func gauges() throws {
            try withCluster { cluster in
                cluster.kill(3)
                // A restart forgets what was measured of node 3.
                try cluster.start(1)
                let page: Exposition = try eventually("node 1 leads, and has measured node 2") {
                    _ = try cluster.command("lead", "1", "--cluster", cluster.clusterFile)
                    let seen = try cluster.scrape(1)
                    let isDone =
                        seen.value("verdict_raft_role", ["role": "leader"]) == 1
                        && seen.value("verdict_peer_clock_offset_seconds", ["peer": "2"]) != nil
                    return isDone ? seen : nil
                }
                let term = try cluster.view(of: 1).term
                #expect(page.value("verdict_raft_term") == Double(term))
                #expect(page.value("verdict_raft_role", ["role": "follower"]) == 0)
                #expect(page.value("verdict_raft_elections_started_total") ?? 0 >= 1)
                #expect(page.value("verdict_disk_room", ["room": "enough"]) == 1)
                #expect(page.value("verdict_disk_room", ["room": "reserve"]) == 0)
                #expect(page.value("verdict_queue_depth", ["queue": "proposals"]) == 0)
                #expect(page.value("verdict_peer_connected", ["peer": "2"]) == 1)
                #expect(page.value("verdict_peer_connected", ["peer": "3"]) == 0)
                #expect(page.value("verdict_peer_round_trip_seconds", ["peer": "2"]) ?? 0 > 0)
                #expect(page.value("verdict_peer_round_trip_seconds", ["peer": "3"]) == nil)
                #expect(page.value("verdict_peer_clock_offset_seconds", ["peer": "3"]) == nil)
                let build = try #require(page.families["verdict_build_info"]?.samples.first)
                #expect(build.value == 1 && build.labels["node"] == "1")
                #expect(build.labels["version"] == VerdictVersion.text)
                #expect(build.labels["region"] == "us-east")
            }
        }

        @Test("a stalled disk is counted, with the age of its batch")
        func stall() throws {
            try unlessNotHere {
                let timers = LocalCluster.quickTimers + ", disk_stall_seconds: 1"
                try withCluster(nodes: 1, timers: timers, starts: false) { cluster in
                    let faulty = try FaultyDisk(in: cluster.directory)
                    try cluster.start(1, variables: faulty.variables(for: 1))
                    try cluster.awaitReady()
                    try faulty.hang(1)
                    _ = try? cluster.open("va_1", at: 1, within: .seconds(1))
                    try eventually("the disk stalls") {
                        try cluster.gauge("verdict_disk_stalled", at: 1) == 1
                    }
                    let page = try cluster.scrape(1)
                    #expect((1..<60).contains(page.value("verdict_disk_wait_seconds") ?? 0))
                    #expect(page.value("verdict_disk_stalls_total") ?? 0 >= 1)
                }
            }
        }

        @Test("scrubbing counts the log and the state separately")
        func scrub() throws {
            try withCluster(starts: false) { cluster in
                try cluster.configure(state: "checkpoint_attempts: 100")
                for node in cluster.numbers { try cluster.start(node) }
                try cluster.awaitReady()
                _ = try cluster.open("harmed", at: 1)
                _ = try cluster.twilio(digits, of: "harmed", at: 1)
                for number in 1...100 { _ = try cluster.open("va_\(number)", at: 1) }
                for node in cluster.numbers { try cluster.awaitLog("checkpoint written", at: node) }
                cluster.kill(1)
                let run = URL(
                    filePath: cluster.dataDirectory(of: 1) + "/state-0000000000000001.run"
                )
                var bytes = Array(try Data(contentsOf: run))
                let record: Range<Int>? = bytes.firstRange(of: Array("harmed".utf8))
                let end = try #require(record).upperBound
                bytes[end + 8] ^= 0x10
                try Data(bytes).write(to: run)
                try cluster.start(1)
                func count(_ name: String, _ files: String) throws -> Double {
                    try #require(
                        try cluster.scrape(1).value("verdict_scrub_\(name)_total", ["files": files])
                    )
                }
                try eventually("both are scrubbed") {
                    try count("rounds", "state") >= 1 && count("bytes", "log") > 0
                }
                // The log's first pass counts when its second begins, after a minute.
                #expect(try count("rounds", "log") == 0)
                #expect(try count("bytes", "state") > 1000)
                #expect(try count("bytes", "log") != count("bytes", "state"))
                #expect(try count("damages", "state") >= 1)
                #expect(try count("damages", "log") == 0)
            }
        }

        @Test("a rebuild keeps the longest iteration, and does not count outcomes twice")
        func rebuild() throws {
            try withCluster { cluster in
                _ = try cluster.open("va_1", at: 3)
                _ = try cluster.twilio(digits, of: "va_1", at: 3)
                let before = try cluster.scrape(3)
                let rebuild = ["rebuild", "3", "--cluster", cluster.clusterFile]
                try eventually("node 3 rebuilds") { try cluster.command(rebuild).status == 0 }
                try cluster.awaitLog("restarting from", at: 3)
                try eventually("node 3 has the outcome again") {
                    try cluster.gauge("verdict_feed_items", at: 3) == 1
                }
                let after = try cluster.scrape(3)
                #expect(after.value("verdict_outcomes_total", ["state": "verified"]) == 1)
                #expect(after.value("verdict_callbacks_total", ["disposition": "accepted"]) == 1)
                for name in [
                    "verdict_loop_turn_longest_seconds", "verdict_replica_turn_longest_seconds",
                ] {
                    #expect(after.value(name) ?? 0 >= before.value(name) ?? .infinity)
                }
            }
        }

        @Test("expiry times and handshake failures are reported")
        func credentials() throws {
            try withCluster(starts: false) { cluster in
                let page = try cluster.startWithEveryMetric()
                let now = Date().timeIntervalSince1970
                #expect(page.value("verdict_last_reload_successful") == 1)
                #expect(
                    page.value("verdict_certificate_expiry_timestamp_seconds", ["use": "ca"]) ?? 0
                        > now
                )
                #expect(
                    page.value("verdict_client_expiry_timestamp_seconds", ["client": "ivr"])
                        == 4_102_444_800
                )
                func failures(_ port: String) throws -> Double? {
                    try cluster.scrape(1).value(
                        "verdict_tls_handshake_failures_total",
                        ["port": port]
                    )
                }
                let connection = try Connection(port: cluster.peerPort(1))
                // A TLS record that holds no ClientHello.
                try connection.send("\u{16}\u{3}\u{1}\u{0}\u{4}\u{2}\u{0}\u{0}\u{0}")
                try eventually("the handshake fails") { try failures("peer") ?? 0 >= 1 }
                #expect(try failures("http") == 0)
                withExtendedLifetime(connection) {}
            }
        }

        @Test("every family has a unit or a plain name, and every histogram adds up")
        func shape() throws {
            try withCluster(starts: false) { cluster in
                for (name, family) in try cluster.startWithEveryMetric().families {
                    #expect(name.hasPrefix("verdict_") || name.hasPrefix("process_"))
                    #expect((family.kind == "counter") == name.hasSuffix("_total"), "\(name)")
                    guard family.kind == "histogram" else { continue }
                    #expect(name.hasSuffix("_seconds"))
                    var last: [[String: String]: (bound: Double, count: Double)] = [:]
                    for sample in family.samples {
                        let series = sample.labels.filter { $0.key != "le" }
                        switch sample.name {
                        case "\(name)_bucket":
                            let text = try #require(sample.labels["le"])
                            let bound = text == "+Inf" ? .infinity : try #require(Double(text))
                            if let before = last[series] {
                                #expect(bound > before.bound)
                                #expect(sample.value >= before.count)
                            }
                            last[series] = (bound, sample.value)
                        case "\(name)_count":
                            #expect(last[series]?.bound == .infinity)
                            #expect(last[series]?.count == sample.value)
                        default: #expect(sample.name == "\(name)_sum")
                        }
                    }
                }
            }
        }

        @Test("the reader of this test refuses what a scraper would")
        func readerIsStrict() {
            for text in [
                "x 1\n", "# HELP x h\n# TYPE x gauge\nx{a=\"1\",a=\"2\"} 1\n",
                "# HELP x h\n# TYPE x gauge\nx 1\nx 2\n",
                "# HELP x h\n# TYPE x gauge\nx{a=\"b} 1\n",
                "# HELP x h\n# TYPE x gauge\nx one\n", "# HELP x h\n# TYPE x gauge\nx 1",
                "# HELP x h\n# TYPE y gauge\n", "# HELP x h\n# TYPE x number\n",
            ] {
                #expect(throws: Exposition.Failure.self) { try Exposition(text) }
            }
        }
    }
}
