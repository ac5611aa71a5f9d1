@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

private let flows = """
    drawn: { kind: 'approve', drawn_digits: 3, tries: 3 }, spoken: { kind: 'speak', drawn_digits: 3 }
    """

private struct Step: Decodable {
    struct Next: Decodable {
        var digits: Int?, tries_left: Int?, drawn_digits: String?, code: String?
    }
    var state: String
    var next: Next
}

extension VirtualCluster {
    /// With a fixed key, the digits depend only on the attempt and the call.
    fileprivate func startWithFixedKey() throws {
        let key = String(repeating: "0123456789abcdef", count: 4)
        try edit(secretsFile) { $0.replacing(/digest_key: "[^"]*"/, with: "digest_key: '\(key)'") }
        try start(flows: flows)
    }

    fileprivate func answer(_ attempt: String, call: String = "C1", at node: Int) throws -> Step {
        try decode(report(attempt, #"{"event":"answered","call":"\#(call)"}"#, at: node))
    }

    fileprivate func enter(_ digits: String, _ attempt: String, step: Int, at node: Int) throws
        -> Step
    {
        let body = #"{"event":"digits","call":"C1","digits":"\#(digits)","sequence":\#(step)}"#
        return try decode(report(attempt, body, at: node))
    }
}

@Suite("digits drawn for each call")
struct DrawnDigitsTests {
    @Test(
        "every node draws the same digits for a call, and only those approve or release the code"
    )
    func everyNode() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startWithFixedKey()
            try approve(cluster)
            try speak(cluster)
        }
    }

    private func approve(_ cluster: VirtualCluster) throws {
        try cluster.ask("va_1", flow: "drawn")
        let steps = try cluster.numbers.map { try cluster.answer("va_1", at: $0).next }
        let own = try #require(steps[0].drawn_digits)
        #expect(own.count == 3 && steps.allSatisfy { $0.drawn_digits == own && $0.digits == 3 })
        let spelled = own.map { String($0) }.joined(separator: ", ")
        #expect(try Phone(cluster, "va_1", call: "C1", at: 2).post().text.contains(spelled))

        let other = try #require(cluster.answer("va_1", call: "C2", at: 1).next.drawn_digits)
        let wrong = try cluster.enter(other, "va_1", step: 1, at: 2).next
        #expect(wrong.tries_left == 2 && wrong.drawn_digits == own)
        #expect(try cluster.enter("1", "va_1", step: 2, at: 1).state == "open")
        #expect(try cluster.enter(own, "va_1", step: 3, at: 3).state == "verified")
    }

    private func speak(_ cluster: VirtualCluster) throws {
        try cluster.begin("va_2", flow: "spoken")
        let first = try cluster.answer("va_2", at: 1).next
        let own = try #require(first.drawn_digits)
        let wrong = try cluster.enter("111", "va_2", step: 1, at: 2).next
        #expect(first.code == nil && wrong.code == nil)
        #expect(wrong.tries_left == 2 && wrong.drawn_digits == own)
        #expect(try cluster.attempt("va_2").tries_left == 3)
        for (step, keys) in [(2, own), (3, "5")] {
            let read = try cluster.enter(keys, "va_2", step: step, at: step).next
            #expect(read.code == VirtualCluster.digits && read.digits == 1)
            #expect(read.drawn_digits == nil)
        }
        let typed = #"{"event":"digits","digits":"\#(VirtualCluster.digits)","channel":"web"}"#
        try cluster.report("va_2", typed, key: "web")
        #expect(try cluster.attempt("va_2").outcome?.verified_call == "C1")
    }

    @Test("a mailbox that uses every try passes under 1 % of 1,000 attempts")
    func mailbox() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.startWithFixedKey()
            // Its owner has listened to one call.
            try cluster.ask("heard", flow: "drawn")
            let heard = try #require(cluster.answer("heard", at: 1).next.drawn_digits)
            let lines = try (0..<50).map { _ in try cluster.connect(1) }
            var passed = 0
            for first in stride(from: 0, to: 1000, by: lines.count) {
                passed += try play([heard, "111", "123"], on: lines, from: first, cluster)
            }
            // Three guesses at three digits pass 1 in 300 on average.
            #expect((1..<10).contains(passed))
        }
    }

    /// Plays one attempt on each line, side by side so that they share syncs, and counts those that pass.
    private func play(
        _ greeting: [String],
        on lines: [any TestConnection],
        from first: Int,
        _ cluster: VirtualCluster
    ) throws -> Int {
        func exchange(_ request: (Int) throws -> String) throws -> [Response] {
            for (place, line) in lines.enumerated() { try line.send(request(first + place)) }
            return try lines.map { try $0.answer() }
        }
        let body = #"{"flow":"drawn","targets":{"verified":"\#(Phone.verifiedTarget)"}}"#
        let token = cluster.document.tokens.ingest
        _ = try exchange {
            Wire.request("PUT", "/v1/attempts/va_\($0)", token: token, body: body)
        }
        var told = try exchange { try cluster.request(.voice(call: $0), of: "va_\($0)", at: 1) }
        for (place, tones) in greeting.enumerated() {
            #expect(told.allSatisfy { $0.text.contains("step=\(place + 1)") || $0.passes })
            told = try exchange {
                try cluster.request(
                    .gathered(tones, step: place + 1, call: $0),
                    of: "va_\($0)",
                    at: 1
                )
            }
        }
        #expect(!told.contains { $0.text.contains("<Gather") })
        return told.count(where: \.passes)
    }

}
