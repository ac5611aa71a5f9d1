@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Replica
import Testing
import Verification

extension VirtualCluster {
    fileprivate func copies() -> [MemoryDisk] {
        replicas.run(for: .seconds(2))
        return replicas.members.map(\.disk)
    }

    fileprivate func put(_ disks: [MemoryDisk], laterBy seconds: UInt64 = 0) {
        for node in numbers {
            kill(node)
            replicas.members[node - 1].disk = disks[node - 1]
            replicas.members[node - 1].place += 10
            replicas.members[node - 1].skew += seconds * 1000
        }
    }

    fileprivate func restart() throws { try restart(afterSeconds: 0) }

    fileprivate func isMarked(_ attempt: String, at node: Int = 1) throws -> Bool {
        try get("/v1/attempts/\(attempt)", at: node).text.contains(#""after_restore":true"#)
    }
}

@Suite("a cluster that returns to copies of its directories")
struct RestoreTests {
    @Test(
        "gets a new origin, and marks just the attempts that were open",
        arguments: [1, 3]
    )
    func marks(nodes: Int) throws {
        try withCluster(nodes: nodes, starts: false) { cluster in
            try cluster.restart()
            try cluster.addOutcomes(0..<5)
            for attempt in ["va_5", "late"] {
                try #require(try cluster.open(attempt, at: 1).status == 201)
            }
            let (copies, before) = (cluster.copies(), try cluster.feedPage())
            try cluster.cancel("va_5")

            cluster.put(copies)
            try cluster.restart()
            let origin = try cluster.feedPage().origin
            #expect(origin != before.origin)
            #expect(
                try cluster.report(
                    "va_5",
                    #"{"event":"outcome","outcome":"verified","call":"lost"}"#
                ).disposition
                    == "contradicted"
            )
            try cluster.addOutcomes(6..<7)
            for node in cluster.numbers { cluster.replicas.members[node - 1].skew += 3_600_000 }
            try cluster.restart()

            for node in cluster.numbers {
                let page = try cluster.feedPage(at: node)
                #expect(page.origin == origin && page.items.starts(with: before.items))
                let items = try cluster.get("/v1/feed", at: node).text.split(separator: "{")
                    .dropFirst()
                let marks = items.map { $0.contains(#""after_restore":true"#) }
                #expect(marks == [false, false, false, false, false, true, true, false])
                #expect(try page.items.map { try cluster.isMarked($0.attempt, at: node) } == marks)
                let found = try cluster.get("/v1/attempts?call=lost", at: node).text
                #expect(found.ranges(of: "after_restore").count == 1, "\(found)")
                let cause = #""cause":"restored""#
                #expect(items.count { $0.contains(cause) } == 2)
                #expect(try cluster.get("/v1/attempts/late", at: node).text.contains(cause))
                #expect(try cluster.get("/v1/summary?by=cause", at: node).text.contains(cause))
                let point = cluster.replicas.look(node - 1) { $0.machine.restores.newest } ?? nil
                #expect(point?.sequence == 5 && point?.openAttempts == 2)
            }
        }
    }

    @Test(
        "keeps all of the newest copy, beside older or empty directories",
        arguments: 0..<3,
        [false, true]
    )
    func newestWins(newest: Int, areOthersEmpty: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.restart()
            var disks = cluster.copies().map { areOthersEmpty ? MemoryDisk() : $0 }
            try cluster.addOutcomes(0..<3)
            disks[newest] = cluster.copies()[newest]
            let before = try cluster.feedPage()
            cluster.put(disks)
            try cluster.restart()
            for node in cluster.numbers {
                let page = try cluster.feedPage(at: node)
                #expect(page.items == before.items && page.origin != before.origin)
            }
        }
    }

    @Test("serves no feed under the old origin, and a second return keeps the first one's marks")
    func twice() throws {
        try withCluster { cluster in
            var origins: Set = [try cluster.feedPage().origin]
            for attempt in ["first", "second"] {
                try #require(try cluster.open(attempt, at: 1).status == 201)
                cluster.put(cluster.copies(), laterBy: 3600)
                try cluster.start(1)
                #expect(try cluster.get("/v1/feed", at: 1).status == 503)
                try cluster.restart()
                origins.insert(try cluster.feedPage().origin)
            }
            #expect(
                try origins.count == 3 && cluster.isMarked("first") && cluster.isMarked("second")
            )
        }
    }

    @Test("a directory that may move keeps the origin and marks nothing", arguments: [1, 3])
    func mayMove(nodes: Int) throws {
        try withCluster(nodes: nodes) { cluster in
            try #require(try cluster.open("open", at: 1).status == 201)
            let origin = try cluster.feedPage().origin
            cluster.put(cluster.copies(), laterBy: 3600)
            for node in 0..<nodes { cluster.replicas.members[node].place = 0 }
            try cluster.restart()
            #expect(try cluster.feedPage().origin == origin && !cluster.isMarked("open"))
            #expect(try cluster.attempt("open").state == "expired")
        }
    }

    @Test("a queued fraud report still alerts and locks")
    func queuedReport() throws {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 1000",
            starts: false
        ) { cluster in
            try cluster.start(
                flows: "pay: { kind: 'approve', on_machine: 'continue', fraud_lock_seconds: 3600 }"
            )
            _ = try cluster.open("va_1", at: 1, body: #"{"flow":"pay","subject":"ann"}"#)
            let phone = Phone(cluster, "va_1")
            try phone.post()
            cluster.replicas.cutOff(0)
            cluster.replicas.run(for: .seconds(3))
            #expect(try phone.press("9").isHold)
            cluster.put(cluster.copies())
            cluster.replicas.heal()
            try cluster.restart()
            #expect(try cluster.attempt("va_1").state == "expired" && cluster.subject("ann").locked)
            #expect(try cluster.get("/v1/alerts", at: 2).text.contains("fraud_reported"))
        }
    }

    @Test(
        "beside a founder of the previous release, the level stays and attempts still expire",
        arguments: [false, true]
    )
    func previousRelease(isUpgraded: Bool) throws {
        try withCluster(starts: false) { cluster in
            cluster.supportedLevel = .floor
            try cluster.restart()
            try #require(try cluster.open("va_1", at: 1).status == 201)
            let origin = try cluster.feedPage().origin
            cluster.put(cluster.copies())
            if isUpgraded { cluster.supportedLevel = .newest }
            try cluster.start(3)
            cluster.supportedLevel = .newest
            for node in 1...2 { try cluster.start(node) }
            try cluster.awaitReady()
            #expect(try cluster.feedPage().origin != origin)
            #expect(try cluster.attempt("va_1").state == "expired")
            #expect(
                cluster.replicas.look(0) { $0.machine.level } == (isUpgraded ? .newest : .floor)
            )
        }
    }

    @Test("beside an older release, which would ignore the restore, all nodes keep one origin")
    func olderRelease() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBelowFloor()
            let origin = try cluster.feedPage().origin
            cluster.put([cluster.copies()[0], MemoryDisk(), MemoryDisk()])
            try cluster.start(3)
            cluster.supportedLevel = .newest
            for node in 1...2 { try cluster.start(node) }
            cluster.replicas.run(for: .seconds(5))
            for node in cluster.numbers { #expect(try cluster.feedPage(at: node).origin == origin) }
        }
    }
}
