@testable import TestSupport
import HTTP
import Testing

extension ClusterTests {
    @Suite("metrics of outcomes")
    struct OutcomeMetrics {
        private let cancel = #"{"event":"cancel"}"#

        /// The outcomes that the nodes have counted, by flow, state and platform.
        private func counts(_ cluster: LocalCluster) throws -> [String: Double] {
            var counts: [String: Double] = [:]
            for node in cluster.numbers {
                let family = try cluster.scrape(node).families["verdict_flow_outcomes_total"]
                for sample in try #require(family).samples where sample.value > 0 {
                    let labels = ["flow", "state", "platform"].compactMap { sample.labels[$0] }
                    counts[labels.joined(separator: " "), default: 0] += sample.value
                }
            }
            return counts
        }

        private func open(_ attempt: String, _ members: String, _ cluster: LocalCluster) throws {
            try #require(try cluster.open(attempt, at: 1, body: "{\(members)}").status == 201)
        }

        @Test("an outcome has the platform of its deciding or latest call")
        func platforms() throws {
            try withCluster(nodes: 1) { cluster in
                let login = #""flow":"login","challenge":{"digits":"\#(LocalCluster.digits)"}"#
                let answered = #"{"event":"answered","call":"pbx"}"#
                try open("deciding", login, cluster)
                _ = try cluster.twilio(.voice(), of: "deciding", at: 1)
                try cluster.report("deciding", answered)
                _ = try cluster.twilio(.gathered(LocalCluster.digits), of: "deciding", at: 1)

                try open("latest", login, cluster)
                _ = try cluster.twilio(.voice(call: 2), of: "latest", at: 1)
                try cluster.report("latest", answered)
                _ = try cluster.twilio(.completed(call: 2), of: "latest", at: 1)
                try cluster.report("latest", cancel)

                try open("app", #""flow":"app""#, cluster)
                _ = try cluster.twilio(.voice(call: 3), of: "app", at: 1)
                let verified = #"{"event":"outcome","outcome":"verified","channel":"app"}"#
                try cluster.report("app", verified)

                try open("reported", #""flow":"app""#, cluster)
                try cluster.report(
                    "reported",
                    #"{"event":"outcome","outcome":"rejected","call":"c"}"#
                )
                try open("pushed", #""flow":"app""#, cluster)
                try cluster.report("pushed", verified)

                try open("silent", login + #","expires_in":10"#, cluster)
                _ = try cluster.twilio(.voice(call: 4), of: "silent", at: 1)
                try open("uncalled", login + #","expires_in":10"#, cluster)
                try eventually("both expire") {
                    try cluster.gauge("verdict_feed_items", at: 1) == 7
                }
                #expect(
                    try counts(cluster) == [
                        "login verified twilio": 1, "login cancelled json": 1,
                        "app verified twilio": 1, "login expired twilio": 1,
                        "login expired none": 1, "app rejected json": 1, "app verified none": 1,
                    ]
                )
                let (page, time) = (try cluster.scrape(1), "verdict_time_to_outcome_seconds")
                let expired = ["flow": "login", "state": "expired"]
                for (bound, count) in ["5": 0.0, "60": 2, "+Inf": 2] {
                    let labels = expired.merging(["le": bound]) { $1 }
                    #expect(page.value(time + "_bucket", labels) == count)
                }
                #expect((20..<120).contains(page.value(time + "_sum", expired) ?? 0))
            }
        }

        @Test("one node counts each outcome, and a rebuild or a restart counts none again")
        func once() throws {
            try withCluster { cluster in
                for number in 1...5 {
                    try open("va_\(number)", #""flow":"app""#, cluster)
                    try cluster.report("va_\(number)", cancel, at: number % 3 + 1)
                }
                func awaitOutcomes() throws {
                    for node in cluster.numbers {
                        try eventually("node \(node) has all outcomes") {
                            try cluster.gauge("verdict_feed_items", at: node) == 5
                        }
                    }
                }
                try awaitOutcomes()
                #expect(try counts(cluster) == ["app cancelled none": 5])
                let leader = try cluster.leader()
                let rebuild = ["rebuild", "\(leader)", "--cluster", cluster.clusterFile]
                try eventually("the leader rebuilds") { try cluster.command(rebuild).status == 0 }
                try cluster.awaitLog("restarting from", at: leader)
                try awaitOutcomes()
                #expect(try counts(cluster) == ["app cancelled none": 5])
                for node in cluster.numbers { cluster.kill(node) }
                for node in cluster.numbers { try cluster.start(node) }
                try awaitOutcomes()
                #expect(try counts(cluster) == [:])
            }
        }

        @Test("a flow that is no longer configured, or is beyond the limit, counts as other")
        func other() throws {
            try withCluster(nodes: 1) { cluster in
                try open("removed", #""flow":"app""#, cluster)
                let flows = (10..<50).map { #"f\#($0): {kind: "confirm"}, "# }.joined()
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst("app: {", with: flows + "renamed: {")
                }
                try cluster.start(1)
                try cluster.awaitReady()
                for flow in ["f10", "f49"] { try open(flow, #""flow":"\#(flow)""#, cluster) }
                for attempt in ["removed", "f10", "f49"] { try cluster.report(attempt, cancel) }
                #expect(
                    try counts(cluster) == ["f10 cancelled none": 1, "other cancelled none": 2]
                )
                let reports = try cluster.scrape(1).families["verdict_fraud_reports_total"]
                #expect(reports?.samples.count == 33)
            }
        }
    }
}
