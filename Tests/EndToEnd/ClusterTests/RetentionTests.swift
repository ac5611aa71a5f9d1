@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("what is kept, as days go by")
    struct Retention {
        @Test(
            "a decided attempt is one line after its time, with the same answer, and nothing after a longer one"
        )
        func days() throws {
            try withCluster(starts: false) { cluster in
                try cluster.configure(
                    state: "retention_days: 1, forget_after_days: 2, checkpoint_attempts: 100"
                )
                let clock = try WrongClock(in: cluster.directory)
                for node in cluster.numbers { try cluster.start(node, variables: clock.variables) }
                try cluster.awaitReady()
                #expect(try cluster.open("old", at: 1).status == 201)
                let answer = try cluster.twilio(.gathered(LocalCluster.digits), of: "old", at: 1)
                #expect(answer.disposition == "accepted")
                #expect(try cluster.timeline("old", at: 2).entries.count > 1)
                let dated = datedID()
                let digits = TwilioCallback.gathered(LocalCluster.digits)
                #expect(try cluster.open(dated, at: 1).status == 201)
                #expect(try cluster.twilio(digits, of: dated, at: 1).disposition == "accepted")
                // The first segment never goes without the second.
                try fill(cluster, untilSealed: 2)
                for node in cluster.numbers {
                    #expect(try cluster.files(of: node).contains("log-0000000000000001.seg"))
                }

                try clock.advance(hours: 36, in: cluster)
                try awaitTime(cluster) {
                    try cluster.timeline("old", at: $0).entries.map(\.state_after) == ["verified"]
                }
                for node in cluster.numbers {
                    let again = try cluster.twilio(
                        .gathered(LocalCluster.digits),
                        of: "old",
                        at: node
                    )
                    #expect(again.status == 200 && again.body == answer.body, "\(again.text)")
                }
                try awaitTime(cluster) { node in
                    try cluster.files(of: node).allSatisfy { name in
                        !name.hasPrefix("log-0000000000000001")
                            && !name.hasPrefix("log-0000000000000002")
                    }
                }
                // Whoever starts from the disk keeps no more and no less.
                cluster.kill(3)
                try cluster.start(3, variables: clock.variables)
                try cluster.awaitReady()
                #expect(try cluster.timeline("old", at: 3).entries.count == 1)

                try comesInBySnapshot(cluster, clock)

                try clock.advance(hours: 60, in: cluster)
                try awaitTime(cluster) { try cluster.get("/v1/attempts/old", at: $0).status == 404 }
                #expect(try cluster.open("old", at: 2).status == 201)
                // An ID that carries a time below the low-water mark is never run again.
                for node in cluster.numbers {
                    let reopened = try cluster.open(dated, at: node)
                    #expect(reopened.status == 410 && reopened.problem?.name == "too-old")
                    let late = try cluster.twilio(digits, of: dated, at: node)
                    #expect(late.status == 410 && late.problem?.name == "too-old")
                }
            }
        }

        /// Node 3 loses its disk when no log has its beginning any more: it gets a checkpoint, and then the log before it.
        private func comesInBySnapshot(_ cluster: LocalCluster, _ clock: WrongClock) throws {
            #expect(try cluster.open("recent", at: 1).status == 201)
            let decided = try cluster.twilio(.gathered(LocalCluster.digits), of: "recent", at: 1)
            #expect(decided.disposition == "accepted")
            let timeline = try cluster.timeline("recent", at: 1)
            try #require(timeline.entries.count > 1)
            let first = timeline.entries[0].index
            let shown = try cluster.timelineResponse("recent", at: 1)
            cluster.kill(3)
            try FileManager.default.removeItem(atPath: cluster.dataDirectory(of: 3))
            // More than a segment, and more than lies between two checkpoints.
            for number in 1...120 {
                let opened = try cluster.open(
                    "later-\(number)",
                    at: 1,
                    body: LocalCluster.longOpenBody
                )
                try #require(opened.status == 201, "\(opened.text)")
            }
            for node in [1, 2] { try cluster.awaitCheckpoint(beyond: first, at: node) }
            // Else the leader would still have so short a log in memory, from its first entry on.
            for node in cluster.numbers { try cluster.start(node, variables: clock.variables) }
            try cluster.awaitReady([1, 2])
            try cluster.awaitLog("this node is excluded", at: 3)
            try eventually("node 3 is let in") {
                try cluster.command("readmit", "3", "--cluster", cluster.clusterFile).status == 0
            }
            try cluster.awaitLog("snapshot installed", at: 3)
            try cluster.awaitCondition("healthy", at: 3)
            try cluster.awaitReady()
            #expect(try cluster.timelineResponse("recent", at: 3, isLocal: true).body == shown.body)
            #expect(try cluster.timeline("old", at: 3, isLocal: true).entries.count == 1)
            try eventually("node 3 has the older segments") {
                try cluster.hasMetric("verdict_log_missing_entries 0", at: 3)
            }
            let inspect = [
                "inspect", cluster.dataDirectory(of: 3), "--entries", "\(first)-\(first)",
            ]
            try eventually("an entry from before the checkpoint is on its disk") {
                try cluster.command(inspect).output.contains("open recent")
            }
        }

        /// Opens attempts until each node has sealed so many segments.
        private func fill(_ cluster: LocalCluster, untilSealed count: Int) throws {
            var number = 0
            for node in cluster.numbers {
                while try cluster.files(of: node).count(where: { $0.hasSuffix(".idx") }) < count {
                    number += 1
                    let opened = try cluster.open(
                        "early-\(number)",
                        at: node,
                        body: LocalCluster.longOpenBody
                    )
                    try #require(opened.status == 201 && number < 1000, "\(number): \(opened.text)")
                }
            }
        }

        /// An ID that ends with a UUIDv7 of now.
        private func datedID() -> String {
            let digits = String(UInt64(Date().timeIntervalSince1970 * 1000), radix: 16)
            let time = String(repeating: "0", count: 12 - digits.count) + digits
            return "va_\(time.prefix(8))-\(time.suffix(4))-7000-8000-000000000000"
        }

        /// Time passes with what comes; then something holds at each node.
        private func awaitTime(
            _ cluster: LocalCluster,
            _ holds: (_ node: Int) throws -> Bool
        ) throws {
            var number = 0
            try eventually("the time is over at all nodes", within: .seconds(30)) {
                number += 1
                _ = try cluster.open("now-\(number)-\(UUID().uuidString)", at: 1)
                return try cluster.numbers.allSatisfy(holds)
            }
        }
    }
}

/// A wall clock for nodes that is ahead by what a file says, through a preloaded library.
struct WrongClock {
    private static let source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <fcntl.h>
        #include <stdint.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <time.h>

        static int (*real)(clockid_t, struct timespec *);
        static volatile int64_t none, *ahead = &none;

        __attribute__((constructor)) static void begin(void) {
            real = dlsym(RTLD_NEXT, "clock_gettime");
            int file = open(getenv("VERDICT_TEST_CLOCK"), O_RDONLY | O_CLOEXEC);
            void *page = mmap(NULL, 4096, PROT_READ, MAP_SHARED, file, 0);
            if (page != MAP_FAILED) ahead = page;
        }

        int clock_gettime(clockid_t clock, struct timespec *now) {
            if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
            int result = real(clock, now);
            if (clock == CLOCK_REALTIME) now->tv_sec += *ahead;
            return result;
        }
        """

    private let page: String
    let variables: [String: String]

    init(in directory: String) throws {
        page = directory + "/clock"
        let library = try compileLibrary(WrongClock.source, at: page)
        try Data(count: 4096).write(to: URL(filePath: page))
        variables = ["LD_PRELOAD": library, "VERDICT_TEST_CLOCK": page]
    }

    /// As if that time had truly passed: an operator confirms both dates, so that retention does not wait.
    func advance(hours: Int64, in cluster: LocalCluster) throws {
        let bytes = try Data(contentsOf: URL(filePath: page)).prefix(8)
        try confirm(hours: bytes.reversed().reduce(0) { $0 << 8 | Int64($1) } / 3600, in: cluster)
        try advance(hours: hours)
        try confirm(hours: hours, in: cluster)
    }

    /// Confirms a date after every outcome so far; one of the same millisecond would be kept through the next leap.
    func confirm(hours: Int64, in cluster: LocalCluster) throws {
        let token = cluster.document.tokens.operate
        var dates: Set<String> = []
        try eventually("a second, later date is confirmed") {
            let now = UInt64(Int64(Date().timeIntervalSince1970) + hours * 3600) * 1000
            let target = "/v1/cluster/clock?now=" + RFC3339.string(milliseconds: now)
            let response = try cluster.send("POST", target, at: 1, token: token)
            if response.status == 200 { dates.insert(response.text) }
            return dates.count == 2
        }
    }

    /// In one write, so that all nodes see it at once.
    func advance(hours: Int64) throws {
        let file = unsafe Glibc.open(page, O_WRONLY | O_CLOEXEC)
        defer { close(file) }
        var seconds = (hours * 3600).littleEndian
        guard unsafe pwrite(file, &seconds, 8, 0) == 8 else {
            throw Child.Failure(description: "\(page): errno \(errno)")
        }
    }
}
