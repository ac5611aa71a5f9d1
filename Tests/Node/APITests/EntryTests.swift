@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("tries are spent only on real guesses")
struct EntryTests {
    private func digits(_ digits: String, call: String = "CA1", sequence: Int) -> String {
        #"{"call":"\#(call)","event":"digits","sequence":\#(sequence),"digits":"\#(digits)"}"#
    }

    @Test("a call that is sent to the voice URL again can pass, and its retries cost nothing")
    func reentry() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let caller = Phone(cluster, "va_1")
            let first = try caller.post()
            let wrong = try caller.press("000000")
            #expect(try caller.post().body == first.body)
            let wrongAgain = try caller.press("111111")
            #expect(try cluster.attempt("va_1").tries_left == 1)
            try caller.post()
            #expect(try caller.press(VirtualCluster.digits).passes)
            for (digits, answer) in [("000000", wrong), ("111111", wrongAgain)] {
                let retry = try caller.post("?step=1", ["Digits": digits])
                #expect(retry.body == answer.body && retry.disposition == "repeated")
            }
            try eventually("each retry is counted on its own line", on: cluster.clock) {
                try cluster.callbacks("va_1", count: 4).map(\.repeats) == [2, 1, 1, 0]
            }
        }
    }

    @Test("one entry uses one try, whichever route comes first")
    func relayed() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let caller = Phone(cluster, "va_1")
            try caller.post("?step=1", ["Digits": "000000"])
            try cluster.report("va_1", digits("000000", sequence: 1))
            try cluster.report(
                "va_1",
                #"{"call":"CA1","event":"digits","digits":"000000"}"#,
                key: "k"
            )
            #expect(try cluster.attempt("va_1").tries_left == 2)
            // The same digits at the next step are another entry.
            try cluster.report("va_1", digits("000000", sequence: 2))
            #expect(try caller.press("000000").text.contains("not right"))
            #expect(try cluster.attempt("va_1").tries_left == 1)
            #expect(try caller.press(VirtualCluster.digits).passes)
        }
    }

    @Test("an entry that cannot be the code costs no try, three times; JSON digits always do")
    func incomplete() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let caller = Phone(cluster, "va_1")
            try caller.post()
            for entry in ["482", "482", "48*913"] {
                #expect(try caller.press(entry).text.contains("not a complete code"))
            }
            #expect(try cluster.attempt("va_1").tries_left == 3)
            #expect(try caller.press("913").text.contains("not right"))
            #expect(try caller.press(VirtualCluster.digits).passes)

            try cluster.begin("va_2")
            try cluster.report("va_2", digits("482", sequence: 1))
            #expect(try cluster.attempt("va_2").tries_left == 2)
        }
    }

    @Test("the gather fits the code, and waits as long as the flow says")
    func gather() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: #"slow: { kind: "code", timeout: 25 }"#)
            let rows = [
                ("login", "48291377", #"numDigits="8" timeout="10" action"#),
                ("slow", "4829", #"numDigits="4" timeout="25" action"#),
                ("login", "48#2*", #"numDigits="5" timeout="10" finishOnKey="" action"#),
            ]
            for (number, (flow, code, attributes)) in rows.enumerated() {
                try cluster.begin("va_\(number)", flow: flow, code: code)
                let caller = Phone(cluster, "va_\(number)")
                #expect(try caller.post().text.contains(attributes))
                #expect(try caller.press(code).passes)
            }
        }
    }

    @Test("no response tells whether late digits are right")
    func noOracle() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            for step in 1...3 { try cluster.report("va_1", digits("000000", sequence: step)) }
            let told = try [("111111", 4), (VirtualCluster.digits, 5)].flatMap { code, step in
                [
                    try cluster.report("va_1", digits(code, sequence: step)),
                    try Phone(cluster, "va_1").post("?step=\(step)", ["Digits": code]),
                ]
            }
            #expect(told.allSatisfy { $0.disposition == "late" })
            #expect(told[0].body == told[2].body && told[1].body == told[3].body)
            #expect(
                try cluster.hasMetric(
                    #"verdict_callbacks_total{disposition="contradicted"} 0"#,
                    at: 1
                )
            )
            let late = try cluster.callbacks("va_1", count: 7).suffix(4).map(\.disposition)
            #expect(late == ["late", "late", "contradicted", "contradicted"])

            // Nor does the key of the right code, beyond three guesses.
            try cluster.begin("va_2")
            try cluster.report("va_2", digits(VirtualCluster.digits, sequence: 1))
            let guesses = try (1...5).map {
                try cluster.report("va_2", digits("00000\($0)", sequence: 1))
            }
            let retry = try cluster.report("va_2", digits(VirtualCluster.digits, sequence: 1))
            #expect(guesses.allSatisfy { $0.status == 422 } && retry.body == guesses[4].body)
        }
    }

    @Test("the timeline does not judge mismatches of an open attempt, which cost no try")
    func unjudgedMismatch() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            for code in ["000000", VirtualCluster.digits] {
                try cluster.report("va_1", digits(code, sequence: 1))
            }
            #expect(try cluster.callbacks("va_1", count: 2).map(\.code) == ["wrong", nil])
        }
    }

    @Test("guesses under one key of a rejected attempt are answered alike, right or wrong")
    func noOracleUnderOneKey() throws {
        try withCluster(nodes: 1) { cluster in
            let told = try [("va_1", "111111"), ("va_2", VirtualCluster.digits)].map { id, code in
                try cluster.begin(id)
                for step in 1...3 { try cluster.report(id, digits("000000", sequence: step)) }
                return try [code, "000001", "000002", "000003", "000004", "000005"].flatMap {
                    let json = try cluster.report(id, digits($0, sequence: 4))
                    let form = try Phone(cluster, id).post("?step=5", ["Digits": $0])
                    // Wait until the intake is applied, so that both attempts go the same way.
                    try eventually("the intake is empty", on: cluster.clock) {
                        try cluster.gauge("verdict_intake_records", at: 1) == 0
                    }
                    return [json, form].map { "\($0.status) \($0.disposition ?? "")" }
                }
            }
            #expect(told[0] == told[1] && told[0].last == "200 repeated")
        }
    }

    @Test(
        "an attempt that has no room for more callbacks or calls is still decided",
        arguments: [1, 32]
    )
    func full(calls: Int) throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            for number in 0..<(calls == 1 ? 256 : calls) {
                try cluster.report(
                    "va_1",
                    #"{"call":"C\#(number % calls)","event":"ringing","sequence":\#(number)}"#
                )
            }
            #expect(
                try cluster.report(
                    "va_1",
                    #"{"call":"C\#(calls / 32 * 99)","event":"ringing"}"#
                ).status == 429
            )
            let caller = Phone(cluster, "va_1")
            try caller.post()
            try caller.press("000000")
            #expect(try caller.press(VirtualCluster.digits).passes)
            #expect(try Phone(cluster, "va_1", call: "CA2").post().isTurnedAway)
        }
    }

}
