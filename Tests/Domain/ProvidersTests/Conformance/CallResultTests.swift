import Providers
import Testing
import Verification

@Suite("how a call ended does not depend on the order of its reports")
struct CallResultTests {
    private typealias Report = (word: String, fields: [String: Any?])

    /// A busy, an unanswered, a declined and a failed call.
    private func endings(_ platform: Platform) -> [[Report]] {
        let (busy, failed): (Report, Report) = (("busy", [:]), ("failed", [:]))
        let completed: Report = ("completed", ["duration": "0"])
        func usual(declined: Report) -> [[Report]] {
            [[busy], [("no-answer", [:])], [declined], [failed]]
        }
        switch platform {
        case .vonage:
            let declined: Report = ("rejected", ["detail": "declined"])
            return [busy, ("timeout", [:]), declined, failed].map { [$0, completed] }
        case .bandwidth: return ["busy", "timeout", "rejected", "error"].map { [($0, [:])] }
        case .plivo: return usual(declined: ("failed", ["HangupCause": "CALL_REJECTED"]))
        case .jambonz: return usual(declined: ("failed", ["sip_status": 603]))
        case .telnyx: return usual(declined: ("failed", ["SipHangupCause": "603"]))
        case .asterisk: return usual(declined: busy)
        default: return usual(declined: ("failed", ["SipResponseCode": "603"]))
        }
    }

    private func orders(_ reports: [Report]) -> [[Report]] {
        guard let first = reports.first else { return [[]] }
        return orders(Array(reports.dropFirst())).flatMap { rest in
            (0...rest.count).map { Array(rest[..<$0]) + [first] + Array(rest[$0...]) }
        }
    }

    @Test(
        "only a phone that rang can decline, where rings are reported",
        arguments: Platform.signed
    )
    func declinedWithoutRing(platform: Platform) throws {
        for order in orders(endings(platform)[2]) {
            let stage = try Stage(platform)
            for report in order { try stage.send(.status(report.word), changing: report.fields) }
            stage.pass(seconds: 30)
            // Asterisk's agent tells the two apart itself.
            let isBusy = platform == .bandwidth || platform == .asterisk
            #expect(stage.view?.outcome?.cause == (isBusy ? .busy : .callFailed))
        }
    }

    @Test("every order gives the same cause", arguments: Platform.signed)
    func causes(platform: Platform) throws {
        let progress: [Report] = ["initiated", "started", "trying", "ringing"].filter {
            platform.statuses[$0] != nil
        }.map { ($0, [:]) }
        for (ending, cause) in zip(
            endings(platform),
            [OutcomeCause.busy, .noAnswer, .busy, .callFailed]
        ) {
            for order in orders(progress + ending) {
                let stage = try Stage(platform)
                for report in order {
                    try stage.send(.status(report.word), changing: report.fields)
                }
                stage.pass(seconds: 30)
                #expect(stage.view?.outcome?.cause == cause, "\(order.map(\.word))")
            }
        }
    }
}
