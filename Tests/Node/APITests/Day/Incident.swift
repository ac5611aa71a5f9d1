@testable import TestSupport
@testable import VirtualNodes
import Findings

/// A real fault at the end of a day, so that nodes which never report anything cannot pass.
enum Incident: CaseIterable {
    case revokedToken, removedFlow, refusingCarrier, failingChecker, deadReceiver
    /// These look like a stranger's requests, and like mistyped numbers.
    case emptyToken, wrongPrefixes

    /// The traffic that the fault meets.
    enum Setting: CaseIterable {
        case inSteadyTraffic, inBatch, atNight

        /// Between two opens.
        fileprivate var gapSeconds: Double {
            switch self {
            case .inSteadyTraffic: 2
            case .inBatch: 0.1
            case .atNight: 210
            }
        }
    }

    private static let batchSize = 60
    /// Time for ten calls that are in progress, and for the reports to reach every node.
    private static let reportSeconds = 100.0

    private var code: String {
        switch self {
        case .revokedToken, .removedFlow, .emptyToken, .wrongPrefixes: "opens_refused"
        case .refusingCarrier: "nobody_verifies"
        case .failingChecker: "checker_failing"
        case .deadReceiver: "outcomes_undelivered"
        }
    }

    func play(on day: Day, _ setting: Setting) throws {
        day.traffic.isOrdinary = false
        day.admin.edit {
            $0.webhooks[.bank] = [.pin]
            $0.callsPerSecond = 1
        }
        try day.admin.tidyUp()
        try playHealthyTraffic(on: day, setting)
        day.count("\(self) \(setting)")
        day.note("the incident \(self) begins \(setting)")
        try cause(on: day)
        let isReported = {
            day.cluster.numbers.allSatisfy { node in
                day.findings.latest[node]?.contains { $0.code == code && $0.severity == .critical }
                    == true
            }
        }
        try day.agenda.run(for: 10 * setting.gapSeconds + Self.reportSeconds, orUntil: isReported)
        day.expect(
            isReported(),
            .failureIsCritical,
            "\(self) \(setting): \(day.findings.latest.mapValues { $0.map(\.code) })"
        )
    }

    /// Starts the traffic, and plays it until the fault is due.
    private func playHealthyTraffic(on day: Day, _ setting: Setting) throws {
        let open: Agenda.Step = { [unowned day] in
            try day.traffic.add(.pin, .passes, isDialled: true)
        }
        // Ten quick successes end the pace of the earlier day, so that the next one is soon overdue.
        for _ in 0..<10 { try open() }
        try day.agenda.run(for: 40)
        guard setting == .inBatch else {
            day.agenda.every(setting.gapSeconds, open)
            return try day.agenda.run(for: max(60, 1.5 * setting.gapSeconds))
        }
        for number in 0..<Self.batchSize {
            day.agenda.after(Double(number) * setting.gapSeconds, open)
        }
        // A fault of the opens comes while they are sent, and any other one after the first calls have verified.
        try day.agenda.run(for: code == "opens_refused" ? 20 * setting.gapSeconds : 20)
    }

    private func cause(on day: Day) throws {
        switch self {
        case .revokedToken:
            try day.admin.editSecrets(replacing: day.backend.token, with: "ingest-token-0003")
        case .emptyToken: day.backend.token = ""
        case .wrongPrefixes: day.admin.edit { $0.allowedPrefix = "+49" }
        case .removedFlow: day.admin.edit { $0.flows.removeAll { $0 == .pin } }
        case .refusingCarrier: day.cluster.carriers[0].faults = [.init(failure: .status(401))]
        case .failingChecker: day.cluster.checker.service.faults = [.init(failure: .status(500))]
        case .deadReceiver:
            day.cluster.service(port: Team.bank.port).faults = [.init(failure: .refused)]
        }
        try day.admin.tidyUp()
    }
}
