@testable import TestSupport
import FoundationEssentials
import HTTP
import Testing

/// The carriers and the checker under their recorded names, none of which may get a request.
private struct Services {
    private let carriers: [FakeCarrier]
    let checker: FakeChecker

    init(for cluster: LocalCluster) throws {
        carriers = [try FakeCarrier(201), try FakeCarrier(201)]
        checker = try FakeChecker()
        try cluster.configure(carriers)
        try cluster.configure(checker: checker)
    }

    func expectNoRequests() throws {
        for carrier in carriers {
            try carrier.serve()
            #expect(carrier.requests.isEmpty)
        }
        try checker.serve()
        #expect(checker.questions.isEmpty)
    }
}

extension ClusterTests {
    /// The first line of each recorded directory names the commit that made its fixtures.
    ///
    /// The recorded requests include reads of the attempts with their dials, of timelines and of subjects.
    /// No answer depends on the date: the log sets a retention of 100 years, the guess locks have no end,
    /// and the fraud locks and the timed locks of levels 9 and 10 ended during the recording.
    ///
    /// Levels 4 to 10 have their additions twice: attempts named `*_1` are in the directory's checkpoint, and `*_2`
    /// in the log after it. `spanning` is open in the checkpoint. `f0` and its like fill the first index file.
    /// From level 6, the clock leapt five minutes ahead and returned, once before the checkpoint and once after it.
    /// From level 7, the node twice started from a copy. The checkpoint is that of the second restore entry, so
    /// `resumed_2`, `lost_2` and `queued*_1` are open in it. At level 10, the next entry expires them and `spanning`.
    @Suite("upgrades from level 3 and later")
    struct UpgradesFromLevel3 {
        static let releases = (3...10).map(OldRelease.init)

        private func prepare(_ cluster: LocalCluster, for old: OldRelease) throws -> Services {
            try old.adopt(cluster)
            // A refused open is not in the log, so its repeat needs the flow.
            try cluster.add(
                flows:
                    "guarded: { kind: 'code', require_subject: false, max_failures: 2, lock_seconds: 0 }"
            )
            return try Services(for: cluster)
        }

        /// The text of a page's items, without the origin, which a restore changes.
        private func items(of page: String) -> String {
            String(page.drop(while: { $0 != "[" }).prefix(while: { $0 != "]" }))
        }

        private func recordedItems(_ name: String, of old: OldRelease) throws -> String {
            items(of: String(decoding: try old.fixture(name), as: UTF8.self))
        }

        private func expectState(of old: OldRelease, _ cluster: LocalCluster, at node: Int) throws {
            try old.expectRecordedFeed(cluster, at: node)
            let alerts = items(of: try cluster.get("/v1/alerts", at: node).text)
            let recordedAlerts = try recordedItems("alerts.json", of: old)
            #expect(alerts == recordedAlerts)

            // This attempt's subject was erased after the directory's checkpoint.
            let erased = try cluster.get("/v1/attempts/erased", at: node).text
            #expect(erased.contains(#""erased":true"#), "\(erased)")
            // The carrier had not answered this dial when the recording ended.
            let leftOpen = try cluster.get("/v1/attempts/left_open", at: node).text
            let dials = #""dials":[{"dial":1,"carrier":"c0","status":"unknown""#
            #expect(leftOpen.contains(dials), "\(leftOpen)")
        }

        @Test(
            "a data directory keeps its answers through the upgrade, and sends nothing again",
            arguments: releases
        )
        func directory(old: OldRelease) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let services = try prepare(cluster, for: old)
                try old.upgradeDirectory(cluster) { node, _ in
                    try expectState(of: old, cluster, at: node)
                    try services.expectNoRequests()
                }
            }
        }

        @Test(
            "a backup is restored at the newest level, and keeps the same",
            arguments: releases
        )
        func backup(old: OldRelease) throws {
            try withCluster(starts: false) { cluster in
                let services = try prepare(cluster, for: old)
                try old.upgradeBackup(cluster) { node, _ in
                    try expectState(of: old, cluster, at: node)
                    try services.expectNoRequests()
                }
            }
        }

        @Test("the index files of level 4 stay in use, and its failed checks still count")
        func indexAndFailedChecks() throws {
            let old = OldRelease(level: 4)
            try withCluster(nodes: 1, starts: false) { cluster in
                let checker = try prepare(cluster, for: old).checker
                try old.unpack("directory.txt", into: cluster.dataDirectory(of: 1))
                try cluster.add(
                    flows:
                        "full_pin: { kind: 'code', checker: 'bank', max_failures: 1, lock_seconds: 0 }"
                )
                try cluster.start(1)
                try OldRelease.finishUpgrade(cluster)
                // Startup removes what it cannot use, and so small a state gets no new index.
                // So a written file replaces a loaded one, as happens some weeks after an erasure.
                try eventually("both index files are in use") {
                    try cluster.files(of: 1).count { $0.hasPrefix("INDEX-") } == 2
                        || cluster.log(1).contains("index file written")
                }

                // No response shows the three failed checks of this subject. The fourth locks it.
                let body = #"{"flow":"full_pin","subject":"counted"}"#
                try #require(try cluster.open("fourth", at: 1, body: body).status == 201)
                let phone = Phone(cluster, "fourth", call: "CA900")
                try phone.post()
                try phone.press("000000") { try checker.next().answer(500, "") }
                #expect(
                    try cluster.open("fifth", at: 1, body: body).problem?.name == "subject-locked"
                )
            }
        }

        @Test("the typed entries and warnings of level 9 stay, and its ended locks still count")
        func typedEntriesAndLocks() throws {
            let old = OldRelease(level: 9)
            try withCluster(nodes: 1, starts: false) { cluster in
                try old.adopt(cluster)
                try old.unpack("directory.txt", into: cluster.dataDirectory(of: 1))
                try cluster.add(
                    flows:
                        "capped: { kind: 'code', require_subject: false, max_failures: 1, lock_seconds: 1, max_locks: 2 }"
                )
                try cluster.start(1)
                try OldRelease.finishUpgrade(cluster)
                try old.expectRecordedResponses(cluster, containing: "/old_proof_")
                let right = #"{"event":"digits","digits":"482913","channel":"web"}"#
                let wrong = #"{"event":"digits","digits":"000000","channel":"web"}"#
                let passed = #""call_verified":true"#
                for half in 1...2 {
                    let retry = try cluster.report("typed_\(half)", right, key: "typed").text
                    #expect(retry.contains(passed), "\(retry)")
                    let later = try cluster.report("typed_\(half)", wrong, key: "later").text
                    #expect(!later.contains(passed), "\(later)")

                    let lasting = #"{"flow":"capped","subject":"lasting_\#(half)"}"#
                    let refused = try cluster.open("refused_\(half)", at: 1, body: lasting)
                    #expect(refused.problem?.name == "subject-locked")

                    // This subject's first lock has ended, so its second has no end.
                    let timed =
                        #"{"flow":"capped","subject":"timed_\#(half)","challenge":{"digits":"482913"}}"#
                    let opened = try cluster.open("second_\(half)", at: 1, body: timed)
                    try #require(opened.status == 201)
                    _ = try cluster.report("second_\(half)", wrong, key: "try-1")
                    let subject = try cluster.get("/v1/subjects/timed_\(half)", at: 1).text
                    let locks = #""locks":[{"reason":"failures","flow":"capped"}]"#
                    #expect(subject.contains(locks), "\(subject)")
                }
            }
        }

        @Test("the keys, slips, placed calls and restores of level 10 keep their meaning")
        func keysSlipsAndRestores() throws {
            let old = OldRelease(level: 10)
            try withCluster(nodes: 1, starts: false) { cluster in
                try old.adopt(cluster)
                try old.unpack("directory.txt", into: cluster.dataDirectory(of: 1))
                try cluster.startAll()
                func enter(_ digits: String, in attempt: String) throws -> Int {
                    let body = #"{"event":"digits","digits":"\#(digits)","channel":"web"}"#
                    return try cluster.report(attempt, body, key: "typed").status
                }
                // This attempt had no room to record its only mismatch.
                #expect(try enter("482913", in: "full") == 422)
                for half in 1...2 {
                    #expect(try enter("482913", in: "exhausted_\(half)") == 422)
                    // This key has had two mismatches.
                    #expect(try enter("482913", in: "tolerated_\(half)") == 200)
                    #expect(try enter("222222", in: "tolerated_\(half)") == 422)
                    try eventually("the third mismatch has exhausted the key") {
                        try enter("482913", in: "tolerated_\(half)") == 422
                    }

                    for (target, part) in [
                        ("/slip_cancelled_", "unconfirmed_fraud_at"),
                        ("/slip_delayed_", "unconfirmed_fraud_at"),
                        ("/resumed_", #""cause":"restored""#),
                        ("?call=CA-placed_", #""attempt":"placed_\#(half)""#),
                    ] {
                        let text = try cluster.get("/v1/attempts\(target)\(half)", at: 1).text
                        #expect(text.contains(part), "\(text)")
                    }
                }
            }
        }

        @Test("an evidence file of that release still verifies", arguments: releases)
        func evidence(old: OldRelease) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try old.expectRecordedEvidence(cluster)
            }
        }
    }
}
