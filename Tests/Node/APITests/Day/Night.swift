@testable import TestSupport
@testable import VirtualNodes
import CallPlayback
import HTTP
import Providers
import Testing
import Verification

/// What follows a day: platforms deliver and retry late, pages reuse their idempotency keys, and payers are interrupted.
struct Night {
    private static let code = "482913"

    private let day: Day
    private let vendors: [Vendor]
    private var cluster: VirtualCluster { day.cluster }
    private var node: Int { day.pick(cluster.numbers) }

    /// `secrets` is the file as it was in the morning.
    init(after day: Day, secrets: String) throws {
        self.day = day
        try day.cluster.edit(day.cluster.secretsFile) { _ in secrets + "\n" }
        vendors = try Vendor.all(in: day.cluster)
        try day.cluster.restart(afterSeconds: 0)
    }

    func play() throws {
        let retry = try verifyAtFallbackURL()
        try deliverLate()
        try retry()
        try reuseKey(times: day.pick([0, 1, 2, 3, 4, 5]))
        try pressFraudDigit(
            withPound: day.chance(percent: 30),
            after: day.pick(["cancel", "outcome"])
        )
    }

    @discardableResult
    private func open(_ attempt: String, _ body: String) throws -> Response {
        let response = try cluster.open(attempt, at: node, body: body)
        day.expect(response.status == 201, .openSucceeds, "\(attempt): \(response.text)")
        return response
    }

    /// These platforms do not say which URL has failed, so the node looks for a later attempt of the call.
    ///
    /// - Returns: the platform's retry, for a time when the records have left the nodes' memory.
    private func verifyAtFallbackURL() throws -> () throws -> Void {
        let vendor = day.pick(
            vendors.filter { ["plivo", "telnyx", "bandwidth"].contains($0.client.name) }
        )
        let body = #"{"flow":"login","challenge":{"digits":"\#(Self.code)"},"call":"CA-night"}"#
        let node = node
        let link = try vendor.link(
            to: open("va_fallback", body).callbackPath + "&fallback=1",
            at: node
        )
        let send = { try vendor.send(.gathered(Self.code), call: "CA-night", to: link, at: node) }
        let first = try send()
        day.expect(
            try cluster.attempt("va_fallback").state == "verified",
            .followerPasses,
            "\(first?.text ?? "")"
        )
        return {
            let again = try send()
            day.expect(
                again?.body == first?.body,
                .sameBytes,
                "\(first?.text ?? ""), then \(again?.text ?? "")"
            )
        }
    }

    private func deliverLate() throws {
        let calls = try vendors.map { vendor in
            let attempt = "va_\(vendor.client.name)"
            let body = #"{"flow":"login","expires_in":86400,"challenge":{"generate":true}}"#
            return (vendor, attempt, try open(attempt, body).callbackPath)
        }
        let signedAt = cluster.replicas.wall(0).milliseconds
        for (round, range) in [310.0...3600, 3600...36_000].enumerated() {
            let seconds = UInt64(day.seconds(range))
            try cluster.restart(afterSeconds: seconds)
            for (vendor, attempt, path) in calls {
                let call = "late-\(round)"
                let kind = day.pick([CallEvent.Kind.first, .status(.ended(.completed))])
                guard
                    let response = try vendor.send(
                        kind,
                        call: call,
                        to: path,
                        at: node,
                        signedAt: signedAt
                    )
                else { continue }
                day.expect(
                    try response.status == 200 && cluster.hasRecorded(call, in: attempt),
                    .lateCallbackCounts,
                    "\(attempt), after \(seconds) s more: \(response.text)"
                )
            }
        }
    }

    private func reuseKey(times: Int) throws {
        try open(
            "va_page",
            #"{"flow":"login","challenge":{"digits":"\#(Self.code)"}}"#
        )
        func passes(_ digits: String) throws -> Bool {
            let body = #"{"event":"digits","digits":"\#(digits)"}"#
            defer { cluster.replicas.run(for: .seconds(1)) }
            return try cluster.report("va_page", body, key: "page", at: node).text.contains(
                #""call_verified":true"#
            )
        }
        let results = try ([Self.code] + (0..<times).map { "11111\($0)" } + [Self.code]).map(passes)
        day.expect(
            results == [true] + Array(repeating: false, count: times) + [times < 3],
            .pageLetsIn,
            "one key, with \(times) wrong codes between two right ones: \(results)"
        )
    }

    private func pressFraudDigit(withPound: Bool, after event: String) throws {
        let body = #"{"flow":"transfer","subject":"night","challenge":{"generate":true}}"#
        try open("va_payer", body)
        let phone = Phone(cluster, "va_payer", at: node)
        try phone.post()
        let outcome = event == "outcome" ? #","outcome":"verified""# : ""
        try cluster.report("va_payer", #"{"event":"\#(event)"\#(outcome)}"#, at: node)
        try phone.post("?step=1", ["Digits": "9", "FinishedOnKey": withPound ? "#" : ""])
        let isReport = withPound || event != "cancel"
        day.expect(
            try cluster.subject("night", at: node).locked == isReport,
            isReport ? .reportRaisesAlert : .honestPersonIsFree,
            "9\(withPound ? "#" : "") after \(event)"
        )
    }
}
