@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("disks that fail, hang or are full")
    struct Disks {
        private static let timers = LocalCluster.quickTimers + ", disk_stall_seconds: 1"

        private func disk(_ cluster: LocalCluster, _ node: Int) throws -> String? {
            try cluster.view(of: node).node(node)?.disk
        }

        private func metrics(_ cluster: LocalCluster, _ node: Int) throws -> String {
            try cluster.get("/metrics", at: node, token: nil).text
        }

        // MARK: Syncs and writes

        private func withFaultyDisks(
            state: String? = nil,
            _ scenario: (LocalCluster, FaultyDisk) throws -> Void
        ) throws {
            try unlessNotHere {
                try withCluster(timers: Disks.timers, starts: false) { cluster in
                    if let state { try cluster.configure(state: state) }
                    let faulty = try FaultyDisk(in: cluster.directory)
                    for node in cluster.numbers {
                        try cluster.start(node, variables: faulty.variables(for: node))
                    }
                    try cluster.awaitReady()
                    try scenario(cluster, faulty)
                }
            }
        }

        @Test(
            "a failed sync or write stops the process with a clear message; a restart has lost nothing"
        )
        func failedSync() throws {
            try withFaultyDisks { cluster, faulty in
                #expect(try cluster.open("before", at: 1).status == 201)
                for (call, leads) in [("sync", true), ("sync", false), ("write", true)] {
                    let leader = try cluster.leader()
                    let failing = leads ? leader : leader % 3 + 1
                    let saidBefore = try cluster.log(failing).count
                    let others = cluster.numbers.filter { $0 != failing }
                    if call == "sync" {
                        // Other files are synced at times of their own, and might fail first.
                        try faulty.fail(failing, files: "log-")
                    } else {
                        try faulty.failLogWrites(failing)
                    }
                    // The others commit it whether or not this node dies of it.
                    let attempt = "during-\(call)-\(leads)"
                    #expect(try cluster.open(attempt, at: others[0]).status == 201)
                    #expect(try cluster.child(failing).exitStatus() == 1)
                    let log = String(try cluster.log(failing).dropFirst(saidBefore))
                    #expect(log.contains("log write failed; the node stops"))
                    let operation = call == "sync" ? "sync" : "bytes to"
                    #expect(log.contains("\(operation) log-0000000000000001.seg"), "\(log)")
                    _ = try cluster.leader(accordingTo: others)
                    let decided = try cluster.twilio(
                        .gathered(LocalCluster.digits),
                        of: attempt,
                        at: others[1]
                    )
                    #expect(decided.disposition == "accepted")

                    faulty.mend(failing)
                    try cluster.start(failing, variables: faulty.variables(for: failing))
                    try cluster.awaitReady()
                    let again = try cluster.twilio(
                        .gathered(LocalCluster.digits),
                        of: attempt,
                        at: failing
                    )
                    #expect(again.disposition == "repeated" && again.body == decided.body)
                    #expect(try cluster.open("before", at: failing).status == 200)
                }
            }
        }

        @Test(
            "a failed sync of what a node has promised stops it too, and the file is named",
            arguments: ["PROMISE", "IDENTITY"]
        )
        func failedSyncBesideLog(file: String) throws {
            try withFaultyDisks { cluster, faulty in
                try faulty.fail(3, files: file)
                // The one file follows the log's end, the other the starts of peers.
                let opened = try cluster.open("va_1", at: 1)
                #expect(opened.status == 201)
                cluster.kill(2)
                try cluster.start(2)
                #expect(try cluster.child(3).exitStatus() == 1)
                let log = try cluster.log(3)
                #expect(log.contains("the node stops"), "\(log)")
                #expect(log.contains("sync \(file): Input/output error"), "\(log)")

                try cluster.start(3)
                try cluster.awaitReady()
                let again = try cluster.open("va_1", at: 3)
                #expect(again.status == 200 && again.body == opened.body)
            }
        }

        @Test("a node killed in the middle of a checkpoint goes on from the one before")
        func killedInCheckpoint() throws {
            try withFaultyDisks(state: "checkpoint_attempts: 100") { cluster, faulty in
                let leader = try cluster.leader()
                let node = leader % 3 + 1
                var opened: [[UInt8]] = []
                func openHundred() throws {
                    for _ in 0..<100 {
                        let answer = try cluster.open("va_\(opened.count)", at: leader)
                        try #require(answer.status == 201, "\(answer.text)")
                        opened.append(answer.body)
                    }
                }
                try openHundred()
                try cluster.awaitLog("checkpoint written", at: node)
                let manifest = URL(filePath: cluster.dataDirectory(of: node) + "/CHECKPOINT")
                let old = try Data(contentsOf: manifest)

                try faulty.hangRuns(node)
                // It is open in the old checkpoint, and decided in the one that is never finished.
                let digits = TwilioCallback.gathered(LocalCluster.digits)
                let decided = try cluster.twilio(digits, of: "va_0", at: leader)
                #expect(decided.disposition == "accepted")
                try openHundred()
                try eventually("the next checkpoint is under way") { faulty.hangsInRun(node) }
                cluster.kill(node)
                #expect(try Data(contentsOf: manifest) == old)

                faulty.mend(node)
                try cluster.start(node)
                try cluster.awaitReady()
                try cluster.awaitCondition("healthy", at: node)
                let repeated = try cluster.twilio(digits, of: "va_0", at: node)
                #expect(repeated.disposition == "repeated" && repeated.body == decided.body)
                for number in 1..<opened.count {
                    let again = try cluster.open("va_\(number)", at: node)
                    #expect(again.status == 200 && again.body == opened[number], "va_\(number)")
                }
                try eventually("the checkpoint is made after all") {
                    try Data(contentsOf: manifest) != old
                }
                let log = try cluster.log(node)
                for words in [
                    "damaged", "corrupt", "unreadable", "moved aside", "downloading a snapshot",
                ] {
                    #expect(!log.contains(words), "\(log)")
                }
            }
        }

        @Test("all syncs fail at once: nothing is acknowledged that is lost")
        func allSyncsFail() throws {
            try withFaultyDisks { cluster, faulty in
                var acknowledged: [String] = []
                for number in 1...20 {
                    if number == 15 { for node in cluster.numbers { try faulty.fail(node) } }
                    let attempt = "va_\(number)"
                    let answer = try? cluster.open(attempt, at: number % 3 + 1)
                    if answer?.status == 201 { acknowledged.append(attempt) }
                }
                #expect(acknowledged.count == 14)
                for node in cluster.numbers {
                    faulty.mend(node)
                    // One that had nothing to write may have lived on, or be about to end.
                    if cluster.isRunning(node) { cluster.kill(node) }
                    try cluster.start(node, variables: faulty.variables(for: node))
                }
                try cluster.awaitReady()
                for attempt in acknowledged {
                    #expect(try cluster.open(attempt, at: 1).status == 200, "\(attempt) is lost")
                }
            }
        }

        @Test("a leader whose disk hangs is replaced in seconds, and then is a good follower")
        func hungLeader() throws {
            try withFaultyDisks { cluster, faulty in
                #expect(try cluster.open("va_1", at: 1).status == 201)
                #expect(try cluster.open("va_0", at: 1).status == 201)
                let leader = try cluster.leader()
                let others = cluster.numbers.filter { $0 != leader }
                try faulty.hang(leader)
                let start = ContinuousClock.now
                let answer = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: "va_1",
                    at: others[0]
                )
                #expect(answer.status == 200 && answer.disposition == "accepted")
                let next = try cluster.leader(accordingTo: others, besides: leader)
                let time = ContinuousClock.now - start
                print("the leader's disk hung, and another led after \(time)")
                #expect(next != leader)
                #expect(time < .seconds(8))
                // It says what is wrong, and what it knows.
                #expect(try disk(cluster, leader) == "stalled")
                #expect(try cluster.get("/livez", at: leader, token: nil).status == 200)
                let unready = try cluster.get("/readyz", at: leader, token: nil)
                #expect(unready.status == 503 && unready.problem?.name == "disk-stalled")
                #expect(try metrics(cluster, leader).contains("\nverdict_disk_stalled 1\n"))
                try cluster.awaitLog("the disk has stalled", at: leader)
                let known = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: "va_1",
                    at: leader
                )
                #expect(known.disposition == "repeated" && known.body == answer.body)
                // A caller on the line is told to hold on, and not sent away.
                let held = try cluster.twilio(.polled(1), of: "va_0", at: leader)
                #expect(held.status == 200 && held.redirect != nil, "\(held.text)")
                #expect(held.headers.first("verdict-pending") == "hold")
                let refused = try cluster.open("refused", at: leader, within: .seconds(4))
                #expect(refused.status == 503 && refused.problem?.name == "disk-stalled")
                let status = try cluster.command("status", "--cluster", cluster.clusterFile)
                #expect(status.status == 0 && status.output.contains("stalled"))
                for number in 2...20 {
                    let attempt = "va_\(number)"
                    #expect(try cluster.open(attempt, at: others[number % 2]).status == 201)
                }

                faulty.mend(leader)
                let newest = try cluster.commitIndex(at: next)
                try eventually("the disk gets on, and the node has all") {
                    try disk(cluster, leader) == "good"
                        && cluster.view(of: leader).node(leader)?.role == "follower"
                        && cluster.commitIndex(at: leader) >= newest
                }
                #expect(try cluster.get("/readyz", at: leader, token: nil).status == 200)
                try cluster.awaitLog("the disk has recovered", at: leader)
                // And it can lead.
                let handed = try cluster.send(
                    "POST",
                    "/v1/cluster/leader",
                    at: next,
                    token: cluster.document.tokens.operate,
                    body: #"{"node": \#(leader)}"#
                )
                #expect(handed.status == 200, "\(handed.text)")
                #expect(try cluster.leader() == leader)
                #expect(try cluster.open("last", at: leader).status == 201)
            }
        }

        @Test("a follower's hung disk costs the cluster nothing; the node still ends when told to")
        func hungFollower() throws {
            try withFaultyDisks { cluster, faulty in
                #expect(try cluster.open("va_0", at: 1).status == 201)
                let leader = try cluster.leader()
                let term = try cluster.view(of: leader).term
                let others = cluster.numbers.filter { $0 != leader }
                try faulty.hang(others[0])
                for number in 1...100 {
                    let node = number % 2 == 0 ? leader : others[1]
                    #expect(try cluster.open("va_\(number)", at: node).status == 201)
                }
                try eventually("the node notices") { try disk(cluster, others[0]) == "stalled" }
                try eventually("the others know") {
                    try cluster.view(of: leader).node(others[0])?.disk == "stalled"
                }
                #expect(try cluster.view(of: leader).term == term)
                try cluster.signal(others[0], SIGTERM)
                #expect(try cluster.child(others[0]).exitStatus() == 0)
                faulty.mend(others[0])
                try cluster.start(others[0], variables: faulty.variables(for: others[0]))
                try cluster.awaitReady()
                #expect(try cluster.open("va_100", at: others[0]).status == 200)
            }
        }

        @Test("no process starts on a directory that the one before it may still write to")
        func hungAtExit() throws {
            try withFaultyDisks { cluster, faulty in
                let leader = try cluster.leader()
                let node = leader % 3 + 1
                try faulty.hang(node)
                try faulty.hangExit(node)
                #expect(try cluster.open("va_1", at: leader).status == 201)
                try eventually("the node notices") { try disk(cluster, node) == "stalled" }
                try cluster.signal(node, SIGTERM)
                try eventually("it has done all that it can to end") { faulty.hangsInExit(node) }
                let next = try cluster.command("serve", "--config", cluster.configuration(of: node))
                #expect(next.status == 1 && next.errors.contains("in use by another process"))

                faulty.mend(node)
                #expect(try cluster.child(node).exitStatus() == 0)
                try cluster.start(node)
                try cluster.awaitReady()
                #expect(try cluster.open("va_1", at: node).status == 200)
            }
        }

        // MARK: Room

        private func withSmallDisks(_ scenario: (LocalCluster) throws -> Void) throws {
            try unlessNotHere {
                try withCluster(timers: Disks.timers, starts: false) { cluster in
                    for node in cluster.numbers {
                        try cluster.edit(cluster.configuration(of: node)) { text in
                            text.replacingFirst(
                                "segment_mib: 1",
                                with: "segment_mib: 1, reserve_mib: 0"
                            )
                        }
                        cluster.fileSystems[node] = try SmallFileSystem(
                            at: cluster.dataDirectory(of: node),
                            mebibytes: 6
                        )
                    }
                    for node in cluster.numbers { try cluster.start(node) }
                    try cluster.awaitReady()
                    try scenario(cluster)
                }
            }
        }

        private static let subject = String(repeating: "s", count: 250)

        /// Opens attempts until a condition holds; returns those that were acknowledged.
        private func open(
            _ name: String,
            at node: Int,
            _ cluster: LocalCluster,
            until isDone: (Response) throws -> Bool
        ) throws -> [String] {
            let connection = try Connection(port: cluster.httpPort(node))
            var acknowledged: [String] = []
            for number in 1...6000 {
                let attempt = "\(name)-\(number)"
                try connection.send(
                    Wire.request(
                        "PUT",
                        "/v1/attempts/\(attempt)",
                        token: cluster.document.tokens.ingest,
                        body: """
                            {"flow":"login","subject":"\(Disks.subject)",\
                            "challenge":{"digits":"\(LocalCluster.digits)","max_tries":3}}
                            """
                    )
                )
                guard let response = try connection.receive().response else {
                    throw Connection.Failure(description: "node \(node) closed")
                }
                if response.status == 201 { acknowledged.append(attempt) }
                if try isDone(response) { return acknowledged }
            }
            throw Child.Failure(description: "6000 attempts opened, and not full")
        }

        @Test("a full disk under the leader: leadership moves, the others go on, and it comes back")
        func fullLeader() throws {
            try withSmallDisks { cluster in
                let leader = try cluster.leader()
                let other = leader % 3 + 1
                try #require(cluster.fileSystems[leader]).fill()
                var acknowledged = try open("a", at: other, cluster) { response in
                    #expect(response.status == 201)
                    return try cluster.view(of: other).leader != leader
                }
                #expect(["reserve", "full"].contains(try disk(cluster, leader)))
                try cluster.awaitLog("the disk is full", at: leader)
                // What comes late goes through the log where the intake finds no room for a file.
                let answer = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: acknowledged[1],
                    at: other
                )
                try eventually("the node has heard of the decision") {
                    let seen = try cluster.timeline(acknowledged[1], at: leader, isLocal: true)
                    return seen.entries.count > 1
                }
                let late = try cluster.twilio(.completed(), of: acknowledged[1], at: leader)
                #expect(answer.disposition == "accepted" && late.status < 300, "\(late.text)")
                #expect(late.disposition == "late", "\(late.disposition ?? "-")")
                // The node takes part as long as its reserve lasts, and then still answers.
                acknowledged += try open("b", at: other, cluster) { response in
                    #expect(response.status == 201)
                    return try cluster.view(of: other).node(leader)?.disk == "full"
                }
                let decided = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: acknowledged[0],
                    at: other
                )
                #expect(decided.disposition == "accepted")
                #expect(cluster.isRunning(leader))
                let refused = try cluster.open("refused", at: leader)
                #expect(refused.status == 507 && refused.problem?.name == "disk-full")
                let unready = try cluster.get("/readyz", at: leader, token: nil)
                #expect(unready.status == 507 && unready.problem?.name == "disk-full")
                #expect(try cluster.get("/readyz", at: other, token: nil).status == 200)
                #expect(
                    try metrics(cluster, leader).contains("verdict_disk_room{room=\"none\"} 1\n")
                )
                // What it has no room for it does not have; a small entry may still have found some.
                let local = try cluster.timeline(acknowledged[0], at: leader, isLocal: true)
                #expect(local.entries.first?.event == "opened")

                try #require(cluster.fileSystems[leader]).empty()
                let newest = try cluster.commitIndex(at: other)
                try eventually("the node has room, and all entries") {
                    try disk(cluster, leader) == "good"
                        && cluster.commitIndex(at: leader) >= newest
                }
                #expect(try cluster.get("/readyz", at: leader, token: nil).status == 200)
                #expect(try cluster.open("again", at: leader).status == 201)
                let same = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: acknowledged[0],
                    at: leader
                )
                #expect(same.disposition == "repeated" && same.body == decided.body)
            }
        }

        @Test("a node that falls behind moves a call, but not to a node that has just died")
        func behind() throws {
            try withSmallDisks { cluster in
                try eventually("node 2 leads") {
                    try cluster.command("lead", "2", "--cluster", cluster.clusterFile).status == 0
                }
                try #require(cluster.fileSystems[3]).fill()
                let opened = try open("a", at: 2, cluster) { _ in
                    try cluster.view(of: 2).node(3)?.disk == "full"
                }
                var missed = 0
                try eventually("node 3 is behind") {
                    missed += 1
                    _ = try cluster.open("missed-\(missed)", at: 2)
                    return try cluster.gauge("verdict_behind", at: 3) == 1
                }
                func movesToNodeOne() throws -> Bool {
                    let document = try Phone(cluster, opened[0], at: 3).post()
                    return try document.redirect?.contains(":\(cluster.httpPort(1))/") == true
                }
                try eventually("the call moves") { try movesToNodeOne() }
                cluster.kill(1)
                try eventually("the link is closed") {
                    try cluster.view(of: 3).node(1)?.reachable == false
                }
                #expect(try !movesToNodeOne())
            }
        }

        @Test("a majority is full: opens get 507, what can decide goes on, all resumes by itself")
        func fullMajority() throws {
            try withSmallDisks { cluster in
                let full = [1, 2]
                for node in full { try #require(cluster.fileSystems[node]).fill() }
                let acknowledged = try open("a", at: 3, cluster) { response in
                    if response.status == 201 { return false }
                    #expect(response.status == 507)
                    let problem = response.problem
                    #expect(problem?.name == "disk-full" && problem?.retry_after != nil)
                    return true
                }
                for node in cluster.numbers {
                    try eventually("node \(node) knows") {
                        try cluster.open("refused-\(node)", at: node).status == 507
                    }
                    try eventually("node \(node) says so, and is ready for callbacks") {
                        let ready = try cluster.get("/readyz", at: node, token: nil)
                        return ready.status == 200
                            && ready.text.contains("no room for new attempts")
                    }
                }
                func confirm(_ attempt: String) throws -> Response {
                    try cluster.send(
                        "POST",
                        "/v1/attempts/\(attempt)/callbacks",
                        at: 3,
                        token: cluster.document.tokens.ingest,
                        headers: [("Idempotency-Key", "tap")],
                        body: #"{"event":"outcome","outcome":"verified","channel":"app"}"#
                    )
                }
                // What decides goes on until the reserve is used up.
                var hasEnded = false
                var decided: [(attempt: String, first: Response)] = []
                for (number, attempt) in acknowledged.enumerated() {
                    let answer = try cluster.twilio(
                        .gathered(LocalCluster.digits),
                        of: attempt,
                        at: number % 3 + 1
                    )
                    // This node has used up its reserve, and another one can still decide.
                    if answer.status == 507 {
                        #expect(answer.problem?.name == "disk-full", "\(answer.text)")
                        continue
                    }
                    // The caller is on the line, and told to hold on; nothing is claimed of it.
                    if answer.isHold {
                        let refused = try confirm(attempt)
                        // Its node may have heard of the end of the reserve before the others, or met it under way.
                        guard refused.status == 507 else { continue }
                        #expect(refused.problem?.name == "disk-full", "\(refused.text)")
                        hasEnded = true
                        break
                    }
                    #expect(answer.status == 200 && answer.disposition == "accepted")
                    decided.append((attempt, answer))
                }
                print(
                    "\(acknowledged.count) opened, then \(decided.count) decided from the reserve"
                )
                #expect(decided.count > 50 && hasEnded)
                // Nobody sends a status callback twice: the node with room keeps it.
                let ended = try #require(acknowledged.last)
                let taken = try cluster.twilio(.completed(), of: ended, at: 3)
                #expect(
                    taken.headers.first("verdict-pending") == "intake",
                    "\(taken.status) \(taken.text)"
                )
                // All die, and come back on disks that are still full.
                for node in cluster.numbers { cluster.kill(node) }
                for node in cluster.numbers { try cluster.start(node) }
                func expectAgain(_ attempt: String, _ first: Response) throws {
                    let again = try eventually("\(attempt) is answered again") { () -> Response? in
                        let again = try cluster.twilio(
                            .gathered(LocalCluster.digits),
                            of: attempt,
                            at: 3
                        )
                        if again.isHold, attempt == decided.last?.attempt { return nil }
                        return again.status == 200 ? again : nil
                    }
                    #expect(again.disposition == "repeated" && again.body == first.body)
                }
                for (attempt, first) in decided.dropLast() { try expectAgain(attempt, first) }
                for node in full { try #require(cluster.fileSystems[node]).empty() }
                // That the newest entry was committed no disk may say; another one has to follow it first.
                if let (attempt, first) = decided.last { try expectAgain(attempt, first) }
                for node in cluster.numbers {
                    try eventually("node \(node) takes new attempts again") {
                        try cluster.open("new-\(node)", at: node).status == 201
                    }
                    try eventually("its disk is well") { try disk(cluster, node) == "good" }
                }
                for attempt in acknowledged {
                    #expect(try cluster.open(attempt, at: 2).status == 409, "\(attempt) is lost")
                }
                try eventually("the status callback is in the log") {
                    try cluster.timeline(ended, at: 1).entries.count > 1
                }
            }
        }
    }
}
