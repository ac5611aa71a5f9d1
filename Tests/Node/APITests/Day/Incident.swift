@testable import TestSupport
import Findings

/// A real fault at the end of a day, so that nodes which never report anything cannot pass.
enum Incident: CaseIterable {
    case revokedToken, removedFlow, refusingCarrier, failingChecker, deadReceiver

    /// Long enough for ten successes, and for ten failures after them.
    private static let phaseSeconds = 60.0
    private static let gapSeconds = 2.0

    private var code: String {
        switch self {
        case .revokedToken, .removedFlow: "opens_refused"
        case .refusingCarrier: "nobody_verifies"
        case .failingChecker: "checker_failing"
        case .deadReceiver: "outcomes_undelivered"
        }
    }

    func play(on day: Day) throws {
        day.traffic.isOrdinary = false
        day.admin.edit { $0.webhooks[.bank] = [.pin] }
        try day.admin.tidyUp()
        day.agenda.every(Self.gapSeconds) { [unowned day] in
            try day.traffic.add(.pin, .passes, isDialled: true)
        }
        try day.agenda.run(for: Self.phaseSeconds)
        day.count(self)
        day.note("the incident \(self) begins")
        try cause(on: day)
        let isReported = {
            day.cluster.numbers.allSatisfy { node in
                day.findings.latest[node]?.contains { $0.code == code && $0.severity == .critical }
                    == true
            }
        }
        try day.agenda.run(for: 2 * Self.phaseSeconds, orUntil: isReported)
        day.expect(
            isReported(),
            .failureIsCritical,
            "\(self): \(day.findings.latest.mapValues { $0.map(\.code) })"
        )
    }

    private func cause(on day: Day) throws {
        switch self {
        case .revokedToken:
            try day.admin.editSecrets(replacing: day.backend.token, with: "ingest-token-0003")
        case .removedFlow: day.admin.edit { $0.flows.removeAll { $0 == .pin } }
        case .refusingCarrier: day.cluster.carriers[0].faults = [.init(failure: .status(401))]
        case .failingChecker: day.cluster.checker.service.faults = [.init(failure: .status(500))]
        case .deadReceiver:
            day.cluster.service(port: Team.bank.port).faults = [.init(failure: .refused)]
        }
        try day.admin.tidyUp()
    }
}
