@testable import TestSupport
@testable import VirtualNodes
import Findings
import HTTP
import Journal
import Testing
import Verification

extension VirtualCluster {
    fileprivate func finding(_ code: FindingCode, at node: Int = 1) throws -> Finding? {
        try findings(at: node).first { $0.code == code.rawValue }
    }

    fileprivate func start(_ nodes: [Int], supporting level: FeatureLevel) throws {
        supportedLevel = level
        for node in nodes { try start(node) }
    }

    fileprivate func activeLevel() throws -> Int {
        struct Body: Decodable { let level: Int }
        return try (decode(get("/v1/cluster", at: 1)) as Body).level
    }

    fileprivate func readmitEmptyNode(supporting level: FeatureLevel) throws {
        kill(3)
        replicas.members[2].disk = MemoryDisk()
        try start([3], supporting: level)
        try eventually("node 3 is readmitted", on: clock) {
            try send(
                "POST",
                "/v1/cluster/readmit",
                at: 1,
                token: document.tokens.operate,
                body: #"{"node":3}"#
            ).status == 200
        }
        // The followers admit the node only once they have learned of it, so it may have to dial again.
        replicas.run(for: .seconds(2))
    }
}

@Suite("a finding names its cause and its start")
struct FindingCauseTests {
    @Test("a node dates a finding although nobody asks")
    func unasked() throws {
        try withCluster { cluster in
            cluster.kill(3)
            cluster.replicas.run(for: .seconds(60))
            cluster.kill(2)
            let findings = try cluster.findings()
            let starts = findings.filter { $0.code == "node_unreachable" }
                .compactMap { RFC3339.parse($0.since ?? "") }
            try #require(starts.count == 2)
            #expect(starts[0] > starts[1] + 50_000)
        }
    }

    @Test("a node that is connected again shows nothing that a peer has said before the cut")
    func statusFromBeforeCut() throws {
        try withCluster { cluster in
            let replicas = cluster.replicas
            replicas.members[2].disk.isFull = true
            var number = 0
            try eventually("node 3 needs another segment", on: cluster.clock) {
                try cluster.addOutcomes(number..<number + 50)
                number += 50
                return try cluster.finding(.diskFull) != nil
            }
            replicas.cutOff(0)
            replicas.members[2].disk.isFull = false
            replicas.run(for: .seconds(20))
            for peer in [1, 2] { replicas.repairLink(0, peer) }
            let codes = try cluster.findings(in: cluster.get("/v1/cluster", at: 1)).map(\.code)
            #expect(!codes.contains(FindingCode.diskFull.rawValue))
        }
    }

    @Test("an old release that is readmitted after the finish is told to upgrade, not to wait")
    func readmittedAfterFinish() throws {
        try withCluster { cluster in
            try cluster.readmitEmptyNode(supporting: .belowFloor)
            let outdated = try #require(try cluster.finding(.nodeOutdated))
            #expect(outdated.text.hasPrefix("node 3 runs ") && outdated.severity == .warning)
            #expect(try cluster.finding(.nodeUnhealthy)?.remedy.hasPrefix("upgrade it") == true)
            try cluster.start([3], supporting: .newest)
            try cluster.awaitReady()
            #expect(try cluster.finding(.nodeOutdated) == nil)
        }
    }

    @Test("an old release can still join before the finish, which leaves the level as it is")
    func readmittedBeforeFinish() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBelowFloor()
            try cluster.start([1, 2], supporting: .newest)
            try cluster.awaitUnfinishedUpgrade()
            for level in [FeatureLevel.belowFloor, .newest] {
                try cluster.readmitEmptyNode(supporting: level)
                try cluster.awaitUnfinishedUpgrade()
                #expect(try cluster.finding(.nodeOutdated) == nil)
                #expect(try cluster.activeLevel() == FeatureLevel.belowFloor.number)
            }
        }
    }

    @Test(
        "a cluster that was founded with an outdated host says so, and activates no level by itself"
    )
    func foundedWithOutdatedHost() throws {
        var hasNewNodeLed = false
        for old in 1...3 {
            try withCluster(starts: false) { cluster in
                for node in cluster.numbers {
                    try cluster.start([node], supporting: node == old ? .belowFloor : .newest)
                }
                // An old leader activates its own level.
                guard try cluster.leader() != old else { return }
                hasNewNodeLed = true
                let new = cluster.numbers.filter { $0 != old }
                try cluster.awaitUnfinishedUpgrade(at: new)
                let found = try #require(try cluster.finding(.upgradeUnfinished, at: new[0]))
                #expect(found.severity == .critical && found.text.contains("level 1,"))
                try cluster.start([old], supporting: .newest)
                try cluster.awaitUnfinishedUpgrade()
                #expect(try cluster.activeLevel() == 1)
            }
        }
        #expect(hasNewNodeLed)
    }
}
