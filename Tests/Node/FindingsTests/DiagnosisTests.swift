import Findings
import Testing

@Suite("the diagnosis of a cluster")
struct DiagnosisTests {
    private static let second: Int64 = 1000
    private static let minute = 60 * second

    private var cluster: ClusterFacts = {
        var facts = ClusterFacts()
        facts.observer = 1
        facts.leader = 1
        facts.nodes = (1...3).map {
            var node = ClusterFacts.Node(number: $0)
            node.isReachable = true
            node.condition = "healthy"
            return node
        }
        return facts
    }()

    private func codes(_ facts: ClusterFacts) -> [String] {
        Diagnosis.findings(of: facts).map { "\($0.severity.rawValue) \($0.code)" }
    }

    /// Ten results, the last of them `ago` before now.
    private func times(every gap: Int64, ago: Int64) -> [Int64] { (0..<10).map { -ago - $0 * gap } }

    private func failures(_ times: [Int64], _ reason: String = "401") -> RecentResults {
        RecentResults(failures: times.map { .init(time: $0, reason: reason) })
    }

    @Test("a healthy cluster has no findings")
    func healthy() { #expect(codes(cluster).isEmpty) }

    @Test("a new cluster whose nodes fail in TLS is told only that", arguments: [nil, 1])
    mutating func distrustingFounders(observer: Int?) {
        (cluster.observer, cluster.leader) = (observer, nil)
        for at in cluster.nodes.indices {
            cluster.nodes[at].condition = "forming"
            cluster.nodes[at].release = ("0.10.0", 9)
            cluster.nodes[at].isReachable = observer == nil || at == 0
        }
        let stopped = Diagnosis.findings(of: cluster).map(\.line).joined()
        #expect(stopped.contains("start the other nodes") && !stopped.contains("upgrade"))

        cluster.tlsErrors = [2, 3].map { (1, $0, "TLS: bad certificate") }
        let lines = Diagnosis.findings(of: cluster).map(\.line)
        #expect(codes(cluster).first == "critical not_founded")
        #expect(lines.allSatisfy { $0.contains("TLS: bad certificate") && !$0.contains("start") })
        // Only the command knows that the other nodes are empty too.
        #expect(lines.joined().contains("mount its disks") == (observer != nil))
    }

    @Test("refused opens are summed over the nodes, and end with a success anywhere or with time")
    mutating func refusedOpens() {
        let recent = times(every: Self.second, ago: 0)
        cluster.nodes[1].report.opens = failures(Array(recent[..<5]))
        #expect(codes(cluster).isEmpty)
        cluster.nodes[2].report.opens = failures(Array(recent[5...]))
        #expect(codes(cluster) == ["critical opens_refused"])
        #expect(Diagnosis.findings(of: cluster)[0].text.hasSuffix("status 401"))
        var later = cluster
        later.nodes[2].report.opens = later.nodes[2].report.opens.relative(to: 60 * Self.minute)
        #expect(codes(later).isEmpty)
        cluster.nodes[0].report.opens = RecentResults(successes: [0])
        #expect(codes(cluster).isEmpty)
    }

    @Test("a person counts once in the cluster, and seven people weigh as much as ten failures")
    mutating func refusedPeople() {
        let six = (1...6).map {
            RecentResults.Failure(time: -Int64($0), reason: "403", person: "\($0)")
        }
        for at in [0, 1] { cluster.nodes[at].report.opens = RecentResults(failures: six) }
        #expect(codes(cluster).isEmpty)
        cluster.nodes[2].report.opens = failures([0, 0, 0])
        #expect(codes(cluster).isEmpty)
        cluster.nodes[2].report.opens = failures([0, 0, 0, 0])
        #expect(codes(cluster) == ["critical opens_refused"])
        let seventh = RecentResults.Failure(time: 0, reason: "403", person: "7")
        cluster.nodes[2].report.opens = RecentResults(failures: [seventh])
        #expect(codes(cluster) == ["critical opens_refused"])
    }

    @Test(
        "failures keep counting unless an hour lies between two of them",
        arguments: [59, 60] as [Int64]
    )
    mutating func slowFailures(gap: Int64) {
        cluster.nodes[0].report.checks["bank"] = failures(times(every: gap * Self.minute, ago: 0))
        #expect(codes(cluster) == (gap < 60 ? ["critical checker_failing"] : []))
    }

    @Test(
        "a retired client that fails between two ordinary successes is no incident",
        arguments: [(90, 80, false), (90, 600, true), (1, 8, false), (1, 11, true)]
    )
    mutating func retiredClient(gap: Int64, silence: Int64, isIncident: Bool) {
        let successes = times(every: gap * Self.second, ago: silence * Self.second)
        cluster.nodes[0].report.opens = RecentResults(successes: successes)
        cluster.nodes[1].report.opens = failures(times(every: 100, ago: 0))
        #expect(codes(cluster).isEmpty != isIncident)
    }

    @Test("a flow that several nodes report is named once, and only to its own readers")
    mutating func failingFlow() throws {
        for at in cluster.nodes.indices {
            var local = LocalFacts(node: at + 1)
            local.flows["login"] = failures(times(every: Self.minute, ago: 0), "no_callback")
            local.flows["payment"] = failures([0], "wrong_code")
            local.disputes["payment"] = "va_1"
            local.mayMove = at == 2
            cluster.nodes[at].report.findings = Diagnosis.findings(of: local)
        }
        cluster.nodes[0].report.opens = failures(times(every: Self.second, ago: 0))
        let findings = Diagnosis.findings(of: cluster)
        #expect(
            findings.map(\.code) == [
                "opens_refused", "nobody_verifies", "outcomes_disputed", "may_move_on",
            ]
        )
        #expect(findings[1].text.hasSuffix("the cause no_callback"))
        let visible = findings.filter { $0.isVisible(within: ["payment"]) }
        #expect(visible.map(\.code) == ["outcomes_disputed", "may_move_on"])
    }

    @Test("the retries of one refused outcome are a warning, and a dead receiver is critical")
    mutating func deliveries() {
        cluster.webhooks = [ClusterFacts.Webhook(name: "crm")]
        cluster.webhooks[0].lag = 500
        #expect(codes(cluster).isEmpty)
        cluster.nodes[1].report.deliveries["crm"] = failures(times(every: Self.second, ago: 0))
        cluster.webhooks[0].lag = 0
        cluster.webhooks[0].retries = 1
        #expect(codes(cluster) == ["warning outcomes_undelivered"])
        cluster.webhooks[0].retries = 10
        #expect(codes(cluster) == ["critical outcomes_undelivered"])
        cluster.webhooks[0].isPaused = true
        #expect(codes(cluster) == ["critical webhook_paused"])
    }

    @Test("a node without a majority does not judge webhooks by its outdated state")
    mutating func outdatedDeliveries() {
        cluster.webhooks = [ClusterFacts.Webhook(name: "crm")]
        cluster.webhooks[0].retries = 10
        cluster.nodes[0].report.deliveries["crm"] = failures(times(every: Self.second, ago: 0))
        cluster.nodes[1].isReachable = false
        #expect(codes(cluster).contains("critical outcomes_undelivered"))
        cluster.nodes[2].isReachable = false
        #expect(codes(cluster).filter { $0.hasPrefix("critical") } == ["critical no_majority"])
    }

    @Test("a node that is behind does not judge webhooks, but one that sees another behind does")
    mutating func webhooksAtLaggingNode() {
        cluster.webhooks = [ClusterFacts.Webhook(name: "crm")]
        cluster.webhooks[0].awaitingReload = 1
        cluster.nodes[2].isCaughtUp = false
        cluster.observer = 2
        #expect(codes(cluster).sorted() == ["warning node_behind", "warning reload_needed"])
        cluster.observer = 3
        #expect(codes(cluster) == ["warning node_behind"])
    }

    @Test("a webhook's counts from a response may be negative or at their maximum")
    mutating func impossibleCounts() {
        cluster.webhooks = [ClusterFacts.Webhook(name: "crm")]
        cluster.webhooks[0].retries = -1
        #expect(codes(cluster).isEmpty)
        cluster.webhooks[0].lag = .max
        cluster.webhooks[0].retries = .max
        #expect(codes(cluster) == ["warning outcomes_undelivered"])
    }

    @Test("a node that only a peer hears has a broken link, and one that nobody hears is down")
    mutating func unheard() {
        cluster.nodes[2].isReachable = false
        cluster.links = [(1, 3, false), (2, 3, true)]
        #expect(codes(cluster) == ["warning link_broken"])
        cluster.links = [(1, 3, false), (2, 3, false)]
        #expect(codes(cluster) == ["warning node_unreachable"])
        cluster.nodes[1].isReachable = false
        #expect(codes(cluster).first == "critical no_majority")
    }

    @Test("a peer does not take a silent node for a stopped one, and names the address that fails")
    mutating func silentPeer() {
        cluster.nodes[2].isReachable = false
        cluster.nodes[2].http = "https://10.0.3.1:8443"
        cluster.nodes[2].peerAddress = "10.0.3.1:9443"
        let finding = Diagnosis.findings(of: cluster)[0]
        #expect(finding.text.contains("is down or cut off: its peer address 10.0.3.1:9443"))
        #expect(!finding.line.contains("8443") && !finding.line.contains("start"))
        #expect(finding.command == "verdict status")
    }

    @Test("a stopped node is started in the way that its installation offers")
    mutating func startCommands() {
        cluster.observer = nil
        cluster.nodes[2].isReachable = false
        cluster.nodes[2].http = "https://10.0.3.1:8443"
        #expect(Diagnosis.findings(of: cluster)[0].command == "sudo systemctl start verdict")
        cluster.nodes[2].http = "http://127.0.0.1:8103"
        let commands = [
            "/src/.build/release/verdict": "/src/cluster/start 3 --data '/a b'",
            "/usr/bin/verdict": "verdict serve --config '/a b/node-3.json5'",
        ]
        for (program, command) in commands {
            cluster.localSetup = LocalSetup(directory: "/a b", program: program)
            #expect(Diagnosis.findings(of: cluster)[0].command == command)
        }
    }

    @Test("a finding keeps its start while its text changes, and gets a new one after it has ended")
    func starts() {
        var history = FindingHistory()
        func starts(_ disputes: [String: String], now: String) -> [String] {
            var local = LocalFacts(node: 1)
            local.disputes = disputes
            return history.dated(Diagnosis.findings(of: local), now: now).compactMap(\.since)
        }
        #expect(starts(["a": "va_1"], now: "1") == ["1"])
        #expect(starts(["a": "va_2", "b": "va_3"], now: "2") == ["1", "2"])
        #expect(starts(["b": "va_3"], now: "3") == ["2"])
        #expect(starts(["a": "va_4", "b": "va_3"], now: "4") == ["4", "2"])
    }

    @Test("a service that no node reaches is no fault of a node")
    mutating func egress() {
        cluster.nodes[1].reasonsNotToLead = ["carrier_unreachable"]
        #expect(codes(cluster) == ["warning node_without_egress"])
        cluster.nodes[0].reasonsNotToLead = ["carrier_unreachable"]
        cluster.nodes[2].reasonsNotToLead = ["configured"]
        #expect(codes(cluster) == ["warning service_unreachable"], "a tie-breaker is no finding")
        var drained = LocalFacts(node: 3)
        drained.isDrained = true
        #expect(Diagnosis.findings(of: drained).map(\.code) == ["avoids_leading"])
    }
}
