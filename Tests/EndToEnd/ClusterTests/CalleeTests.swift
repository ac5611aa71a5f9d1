@testable import TestSupport
import Foundation
import HTTP
import Testing

private let switchboard = "+12025550111"

extension LocalCluster {
    /// Starts with two carriers that take every call.
    fileprivate func startDialing() throws -> [FakeCarrier] {
        let carriers = try (0..<2).map { _ in try FakeCarrier(201, #"{"sid":"CA1"}"#) }
        try configure(
            carriers,
            "extension_prefixes: ['\(switchboard)'], max_calls: {count: 3, seconds: 600},"
        )
        try edit(configuration(of: 1)) {
            $0.replacing("['+1']", with: "['+1', '+44', '+52']").replacing("+1876", with: "+52900")
                .replacing("name: 'c1',", with: "name: 'c1', prefixes: ['+1'],")
        }
        try start(1)
        try awaitReady()
        return carriers
    }

    fileprivate func ring(_ attempt: String, _ dial: [String: String]) throws -> Response {
        let members = try JSONEncoder().encode(dial.merging(["to": switchboard]) { own, _ in own })
        let body = #"{"flow":"otp","dial":\#(String(decoding: members, as: UTF8.self))}"#
        return try eventually("the cluster answers the open") {
            let response = try open(attempt, at: 1, body: body)
            return response.status == 503 ? nil : response
        }
    }

    fileprivate func expect(_ status: Int, on field: String, _ dial: [String: String]) throws {
        let response = try ring("refused", dial)
        #expect(
            response.status == status && response.text.contains("\"dial.\(field)\""),
            "\(dial) \(response.text)"
        )
    }
}

extension ClusterTests {
    @Suite("numbers, extensions and named carriers")
    struct Callees {
        @Test("a refusal names its field, and the limit counts phones")
        func limits() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let carriers = try cluster.startDialing()
                defer { withExtendedLifetime(carriers) {} }
                for keys in ["", "12w3", "1;c1", "1 2", "１", String(repeating: "1", count: 21)] {
                    try cluster.expect(400, on: "extension", ["extension": keys])
                }
                try cluster.expect(403, on: "extension", ["to": "+12025550112", "extension": "1"])
                try cluster.expect(403, on: "to", ["to": "+5219005550101"])
                try cluster.expect(400, on: "to", ["to": "+4420794601121"])
                for name in ["", "c2", "c1"] {
                    try cluster.expect(
                        400,
                        on: "carrier",
                        ["to": "+442079460112", "carrier": name]
                    )
                }
                for dials in [
                    ["+52", "+521", "+52", "+521"].map { ["to": $0 + "5555550101"] },
                    ["321", ",321", "3,21", "321,,"].map { ["extension": $0] },
                    [[:], ["carrier": "c0"], ["carrier": "c1"], ["extension": ","]],
                ].enumerated() {
                    let statuses = try dials.element.enumerated().map {
                        try cluster.ring("va_\(dials.offset)_\($0)", $1).status
                    }
                    #expect(statuses == [201, 201, 201, 429], "\(dials)")
                }
                #expect(try cluster.ring("other", ["extension": "322"]).status == 201)
            }
        }

        @Test(
            "an extension is compared, masked, encrypted and erased; a named carrier has no failover"
        )
        func privacy() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let carriers = try cluster.startDialing()
                carriers[1].answer(401, "{}")
                let keys = "738291645"
                let dial = ["extension": keys, "carrier": "c1"]
                let (first, again) = (
                    try cluster.ring("va_1", dial), try cluster.ring("va_1", dial)
                )
                #expect(first.status == 201 && again.status == 200 && first.body == again.body)
                for other in [["extension": "1", "carrier": "c1"], ["carrier": "c1"]] {
                    #expect(try cluster.ring("va_1", other).problem?.name == "opened-differently")
                }
                func shown() throws -> String { try cluster.get("/v1/attempts/va_1", at: 1).text }
                try eventually("the attempt has ended") {
                    for carrier in carriers { try carrier.serve() }
                    return try shown().contains("not_placed")
                }
                #expect(carriers.map(\.requests.count) == [0, 1])
                #expect(try shown().contains(#""dial_extension":"*********""#))
                let timeline = try cluster.timelineResponse("va_1", at: 1).text
                #expect(
                    try ![first.text, shown(), timeline, cluster.log(1)].joined().contains(keys)
                )
                let files = try cluster.files(of: 1).compactMap {
                    try? Data(contentsOf: URL(filePath: "\(cluster.dataDirectory(of: 1))/\($0)"))
                }
                let isStored = ["va_1", keys].map { text in
                    files.contains { $0.range(of: Data(text.utf8)) != nil }
                }
                #expect(isStored == [true, false])
                #expect(try cluster.erase("attempts/va_1").status == 200)
                #expect(try shown().contains(#""erased":true"#) && !shown().contains("dial_"))
            }
        }

    }
}
