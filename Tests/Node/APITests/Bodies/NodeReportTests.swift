import Findings
import NodeCore
import Testing

@Suite("a node's report to its peers")
struct NodeReportTests {
    @Test("arrives whole")
    func roundTrip() {
        var local = LocalFacts(node: 2)
        local.refusedReload = "the file is \"invalid\""
        local.disputes["login"] = "va_1"
        var report = NodeReport()
        report.findings = Diagnosis.findings(of: local)
        report.opens = RecentResults(
            successes: [-7],
            failures: [.init(time: 0, reason: "401", person: "5f0c2a9e")]
        )
        report.checks["bank"] = report.opens
        report.deliveries["crm"] = RecentResults()
        report.fingerprints = ["settings": "1"]
        #expect(report.findings.count == 2)
        #expect(NodeReport(report.bytes) == report)
    }

    @Test(
        "that cannot be read counts as empty",
        arguments: ["", "[", "[]", #"{"findings":[{"code":1}],"opens":{"successes":[1e30]}}"#]
    )
    func unreadable(text: String) { #expect(NodeReport(Array(text.utf8)) == NodeReport()) }
}
