@testable import TestSupport
@testable import VirtualNodes
import Configuration
import HTTP
import Testing

@Suite("the region of an outcome")
struct OutcomeRegionTests {
    @Test("is the deciding callback's, or else the last callback's, or else the open's")
    func choice() throws {
        try withCluster { cluster in
            let regions = try cluster.numbers.map { try cluster.settings(of: $0).region }
            let answered = #"{"event":"answered","call":"c"}"#
            for number in 1...3 {
                try cluster.ask("va_\(number)", flow: "app", #""expires_in":\#(10 + number),"#)
            }
            for attempt in ["va_1", "va_2"] { try cluster.report(attempt, answered, at: 2) }
            try cluster.reportOutcome("va_1", "verified", at: 3)
            try cluster.report("va_1", #"{"event":"ended","call":"c"}"#)
            cluster.replicas.run(for: .seconds(15))
            #expect(try cluster.items("feed").map(\.region) == regions.reversed())
            #expect(try cluster.items("feed?region=\(regions[1])").map(\.attempt) == ["va_2"])
            let summary = try cluster.get("/v1/summary?by=region", at: 2).text
            #expect(summary.contains(#"{"region":"\#(regions[2])","count":1,"verified":1}"#))
            #expect(summary.contains(#"{"region":"\#(regions[0])","count":1,"verified":0}"#))
        }
    }

    @Test("is missing from the items from before the upgrade's finish")
    func older() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBeforeFinish(flows: "other: { kind: 'confirm' }")
            try cluster.addOutcomes(1..<2)
            try cluster.finishUpgrade()
            try cluster.addOutcomes(2..<3)
            #expect(try cluster.items("feed").map { $0.region != nil } == [false, true])
            #expect(try cluster.items("feed?region=").count == 1)
        }
    }
}
