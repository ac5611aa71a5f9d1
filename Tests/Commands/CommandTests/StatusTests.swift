import CLI
import Client
import Findings
import FoundationEssentials
import Testing

@Suite("the cluster at a glance")
struct StatusTests {
    private let members = (1...3).map { number in
        ClusterFile.Node(
            node: number,
            region: "r\(number)",
            http: "http://127.0.0.1:\(8100 + number)",
            public: "http://127.0.0.1:\(8100 + number)",
            peer: "127.0.0.1:\(9100 + number)",
            pid: nil,
            data: "node-\(number)"
        )
    }
    private func view(_ text: String) throws -> ClusterView {
        try JSONDecoder().decode(ClusterView.self, from: Data(text.utf8))
    }

    private func texts(_ summary: ClusterSummary, _ codes: FindingCode...) -> [String] {
        summary.findings.filter { codes.map(\.rawValue).contains($0.code) }.map(\.text)
    }

    @Test("what only nodes can see is taken from them once, also with a code of a later release")
    func adopted() throws {
        func finding(_ code: String, node: Int? = nil) -> String {
            let place = node.map { #""node":\#($0),"# } ?? ""
            return #"{\#(place)"code":"\#(code)","severity":"warning","text":"t","remedy":"r"}"#
        }
        let findings = [
            finding("later"), finding("restart_needed", node: 2), finding("no_majority"),
            finding("may_move_on", node: 3),
        ]
        let rows = (1...3).map { #"{"node":\#($0),"reachable":true}"# }.joined(separator: ",")
        let view = try view(
            #"{"leader":1,"term":4,"nodes":[\#(rows)],"findings":[\#(findings.joined(separator: ","))]}"#
        )
        let summary = ClusterSummary(members, answers: [(1, view), (2, view)], failures: [:])
        #expect(summary.findings.map(\.code) == ["later", "may_move_on", "restart_needed"])
        #expect(summary.status == .done)
    }

    @Test("a region with most of the voters is named, and the exit status stays")
    func criticalRegion() throws {
        let leader = try view(
            """
            {"leader": 1, "term": 4, "nodes": [{"node": 1, "region": "east"}, {"node": 2, "region": "east"},
              {"node": 3, "region": "west"}, {"node": 4, "region": "west", "role": "learner"}]}
            """
        )
        let summary = ClusterSummary(members, answers: [(1, leader)], failures: [:])
        #expect(summary.table.contains("region east would stop decisions: it has 2 of 3 voters"))
        #expect(!summary.table.contains("region west") && summary.status == .done)
    }

    @Test("a row is what its node says of itself, reachability what the leader says")
    func rows() throws {
        let leader = try view(
            """
            {"leader": 2, "term": 4, "nodes": [
              {"node": 1, "role": "follower", "commit_index": 7, "applied_index": 7,
               "reachable": true, "round_trip_ms": 0.126},
              {"node": 2, "role": "leader", "commit_index": 42, "applied_index": 41,
               "reachable": true, "round_trip_ms": 0, "disk": "reserve"},
              {"node": 3, "role": "follower", "reachable": false}]}
            """
        )
        let follower = try view(
            """
            {"leader": 2, "term": 4, "nodes": [
              {"node": 1, "role": "follower", "commit_index": 40, "applied_index": 40,
               "reachable": true, "disk": "stalled"},
              {"node": 2, "role": "leader", "commit_index": 40, "reachable": true}]}
            """
        )
        let summary = ClusterSummary(
            members,
            answers: [(1, follower), (2, leader)],
            failures: [3: "no answer in time"]
        )
        #expect(
            summary.table == """
                leader: node 2, term 4

                node  region  role       term  commit  applied  reachable      rtt  disk
                   1  r1      follower      4      40       40  yes        0.13 ms  stalled
                   2  r2      leader        4      42       41  yes        0.00 ms  reserve
                   3  r3      no answer     -       -        -  no               -  -

                best leader: unknown while node 3 is unreachable
                node 3: no answer in time

                warnings:
                node 1 has a stalled disk; it resumes by itself, but look for the cause: run sudo dmesg [disk_stalled]
                node 2 is out of disk space; free some [disk_full]
                node 3 cannot be reached in r3 at http://127.0.0.1:8103; \
                stop no other node, check its host and the network, and start it [node_unreachable]
                """
        )
    }

    @Test(
        "a slow disk, a node that is behind and a broken link are named, and the exit status stays"
    )
    func maskedFaults() throws {
        func answer(_ node: Int, _ members: String, unheard: Int) throws -> (Int, ClusterView) {
            let own = #"{"node":\#(node),"condition":"healthy","disk":"good",\#(members)}"#
            let link = #"{"from":\#(node),"to":\#(unheard),"up":false}"#
            return (node, try view(#"{"leader":1,"term":4,"nodes":[\#(own)],"links":[\#(link)]}"#))
        }
        let answers = [
            try answer(1, #""caught_up":true"#, unheard: 4),
            try answer(2, #""slow_sync_ms":1500"#, unheard: 3),
            try answer(3, #""caught_up":false"#, unheard: 2),
        ]
        let summary = ClusterSummary(members, answers: answers, failures: [:])
        #expect(
            summary.findings.map(\.text) == [
                "node 2 has a slow disk: a sync takes 1500 ms",
                "node 3 is behind, and is not ready until it has caught up",
                "the link between nodes 2 and 3 is broken",
            ]
        )
        #expect(summary.table.contains("  slow\n") && summary.status == .done)
    }

    @Test("a node that still believes in the leader of an older term is not believed")
    func oldLeader() throws {
        let old = try view(#"{"leader": 1, "term": 4, "nodes": []}"#)
        let new = try view(#"{"leader": 3, "term": 5, "nodes": []}"#)
        let unsure = try view(#"{"leader": null, "term": 6, "nodes": []}"#)
        #expect(ClusterSummary(members, answers: [(1, old), (3, new)], failures: [:]).leader == 3)
        #expect(
            ClusterSummary(members, answers: [(1, old), (2, unsure)], failures: [:]).leader == nil
        )
    }

    /// Node N reports the Nth of these fingerprints; `null` is an older release.
    private func compared(_ fingerprints: String...) throws -> ClusterSummary {
        let answers = try fingerprints.enumerated().map { offset, own in
            (offset + 1, try view(#"{"leader":1,"term":4,"nodes":[],"configuration":\#(own)}"#))
        }
        return ClusterSummary(members, answers: answers, failures: [:])
    }

    @Test("a setting that a node changes, lacks or adds is named, and the exit status stays")
    func configurationDiffers() throws {
        let usual = #"{"allowed_targets":"a","flows.app":"b","peers":"c"}"#
        let odd = #"{"allowed_targets":"x","flows.new":"b","peers":"c"}"#
        let summary = try compared(usual, odd, usual)
        #expect(
            summary.table.contains(
                "\nnode 2: its configuration differs from other nodes' in "
                    + "allowed_targets, flows.app, flows.new"
            )
        )
        #expect(summary.nodes.map(\.configuration_differs?.count) == [0, 3, 0])
        #expect(summary.status == .done)
    }

    @Test("without a majority every node is named, but not an older release")
    func configurationTie() throws {
        let summary = try compared(#"{"peers":"a"}"#, "null", #"{"peers":"b"}"#)
        #expect(summary.nodes.map(\.configuration_differs) == [["peers"], nil, ["peers"]])
        #expect(try !compared(#"{"peers":"a"}"#, "null", "null").table.contains("differs"))
    }

    @Test("another digest_key does not make the other secrets look different")
    func digestKeyDiffers() throws {
        let usual = #"{"secrets.digest_key":"a","secrets.tokens.read":"b"}"#
        let odd = #"{"secrets.digest_key":"x","secrets.tokens.read":"y"}"#
        let summary = try compared(usual, usual, odd)
        #expect(summary.nodes[2].configuration_differs == ["secrets.digest_key"])
    }

    @Test("a node that takes no part shows why, not its role")
    func excluded() throws {
        let view = try view(
            """
            {"leader": 2, "term": 4, "nodes": [
              {"node": 1, "role": "repairing", "reachable": true, "condition": "excluded"}]}
            """
        )
        let table = ClusterSummary(members, answers: [(1, view)], failures: [:]).table
        #expect(table.contains("   1  r1      excluded "), "\(table)")
        #expect(!table.contains("repairing"))
    }

    @Test("the best leader is not told from what is known of a node that is away")
    func bestLeader() throws {
        func table(reachable: Bool) throws -> String {
            let view = try view(
                """
                {"leader": 1, "term": 4, "best_leader": 3, "decision_ms": 2, "best_decision_ms": 1,
                 "retention": {"details_seconds": 86400, "forget_after_seconds": 90}, "nodes": [
                  {"node": 1, "role": "leader", "reachable": true},
                  {"node": 2, "role": "follower", "reachable": true},
                  {"node": 3, "role": "follower", "reachable": \(reachable)}]}
                """
            )
            return ClusterSummary(members, answers: [(1, view)], failures: [:]).table
        }
        #expect(
            try table(reachable: true).hasSuffix(
                "best leader: node 3 (r3), a decision takes 1.00 ms of round trips, with the current leader 2.00 ms"
                    + "\ndecided attempts: details for 1 d, forgotten after 90 s"
            )
        )
        #expect(
            try table(reachable: false).contains(
                "best leader: unknown while node 3 is unreachable\n"
            )
        )
    }

    @Test("where too few nodes may vote it says that waiting helps nobody, and what does")
    func tooFewVoters() throws {
        func table(_ conditions: [String], leader: String = "null") throws -> String {
            let answers = try conditions.enumerated().map { number, condition in
                let others = (1...3).filter { $0 != number + 1 }
                    .map { #"{"node": \#($0), "role": "unknown"}"# }
                let view = try view(
                    """
                    {"leader": \(leader), "term": 4, "nodes": [\(others.joined(separator: ",")),
                      {"node": \(number + 1), "role": "follower", "condition": "\(condition)"}]}
                    """
                )
                return (number + 1, view)
            }
            return ClusterSummary(members, answers: answers, failures: [:]).table
        }
        let advice = "2 of 3 nodes cannot vote, and an election needs 2 voters; put back"
        #expect(try table(["healthy", "repairing", "excluded"]).contains("\n" + advice))
        #expect(try !table(["healthy", "repairing", "healthy"]).contains("cannot vote"))
        #expect(
            try !table(["healthy", "repairing", "repairing"], leader: "1").contains("cannot vote")
        )
    }

    @Test("a doubted clock and a gap in the log are told of the nodes that say so")
    func troubles() throws {
        func own(_ node: Int, _ correction: Int, _ missing: Int) throws -> (Int, ClusterView) {
            let view = try view(
                """
                {"leader": 1, "term": 4, "nodes": [
                  {"node": \(node), "role": "follower", "reachable": true,
                   "clock_correction_ms": \(correction), "log_missing_entries": \(missing)}]}
                """
            )
            return (node, view)
        }
        let well = try ClusterSummary(members, answers: [own(1, 0, 0)], failures: [:]).table
        #expect(!well.contains("clock") && !well.contains("entries"), "\(well)")
        let answers = try [own(1, 3_600_250, 0), own(2, -1500, 1), own(3, 0, 120)]
        let summary = ClusterSummary(members, answers: answers, failures: [:])
        #expect(
            texts(summary, .clockSkew, .logIncomplete) == [
                "node 1: its clock is 3600.2 s behind the majority",
                "node 2: its clock is 1.5 s ahead of the majority",
                "node 2 lacks 1 entry of the log, and is fetching from its peers",
                "node 3 lacks 120 entries of the log, and is fetching from its peers",
            ]
        )
    }

    @Test("where nodes refuse each other, each line says who refuses whom")
    func refusals() throws {
        func own(_ node: Int, refuses others: [Int]) throws -> (Int, ClusterView) {
            let rows = others.map { #"{"node": \#($0), "refused": "has another key"}"# }
            let text = #"{"leader": null, "term": 0, "nodes": [\#(rows.joined(separator: ","))]}"#
            return (node, try view(text))
        }
        let answers = try [own(1, refuses: [2, 3]), own(2, refuses: [1]), own(3, refuses: [1])]
        let summary = ClusterSummary(members, answers: answers, failures: [:])
        #expect(
            texts(summary, .nodeRefused) == [
                "node 1, refused by node 2: has another key",
                "node 2, refused by node 1: has another key",
                "node 3, refused by node 1: has another key",
            ]
        )
    }

    @Test("a token that no node takes is not a cluster that is away")
    func refusedToken() throws {
        let refused = ClusterSummary(
            members,
            answers: [],
            failures: [1: "401", 2: "401", 3: "no answer in time"],
            refusingToken: [1, 2]
        )
        #expect(refused.status == .no)
        #expect(
            refused.table.hasPrefix("the token is refused: set tokens.read"),
            "\(refused.table)"
        )
        let away = ClusterSummary(members, answers: [], failures: [1: "no answer in time"])
        #expect(away.status == .unreachable && away.findings.map(\.code) == ["no_response"])
        #expect(away.table.hasPrefix("no node responds\n"))
    }
}

@Suite("References: findings")
struct FindingReferences {
    @Test("each code has a row with a link to its remedy", arguments: FindingCode.allCases)
    func hasRemedy(code: FindingCode) throws {
        let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
        let page = try Data(contentsOf: URL(filePath: root + "/docs/reference/findings.md"))
        let rows = String(decoding: page, as: UTF8.self).split(separator: "\n")
        #expect(rows.contains { $0.contains("`\(code.rawValue)`") && $0.contains("](../operate/") })
    }
}
