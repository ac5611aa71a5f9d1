/// The flows of a day: each kind, one that may be retired, and one that may be added.
enum DayFlow: String, CaseIterable {
    case login, pin, transfer, payment, device, otp, app, legacy, fresh

    static let expirySeconds = 150.0

    var hasFraudKey: Bool { [.transfer, .payment, .device, .otp].contains(self) }
    /// Its fraud digit could also be the start of an entry.
    var needsPoundToReport: Bool { self == .transfer || self == .device }

    fileprivate var settings: String {
        let own =
            switch self {
            case .login: "kind: 'code', max_attempts: { count: 3, seconds: 600 }"
            case .legacy, .fresh: "kind: 'code'"
            case .pin:
                "kind: 'code', checker: 'bank', digits: 4, max_failures: 2, lock_seconds: 5, max_locks: 2"
            case .transfer: "kind: 'code', full_prompt: true, fraud_key: '9'"
            case .payment: "kind: 'approve', on_machine: 'continue'"
            case .device: "kind: 'approve', drawn_digits: 3"
            case .otp: "kind: 'speak', on_machine: 'continue', fraud_key: '9'"
            case .app: "kind: 'confirm'"
            }
        let lock = hasFraudKey ? "fraud_lock_seconds: 3600" : ""
        return "\(self): { \(own), expires_in: \(Int(Self.expirySeconds)), \(lock) },"
    }
}

/// Each has a webhook that is limited to its flows.
enum Team: String, CaseIterable {
    case bank, shop

    var port: Int { self == .bank ? 2 : 3 }
}

/// The part of the configuration that the operator changes during a day.
struct DaySettings: Equatable {
    var flows = DayFlow.allCases.filter { $0 != .fresh }
    var webhooks: [Team: [DayFlow]] = [
        .bank: [.login, .pin, .transfer, .payment, .device, .legacy], .shop: [.otp, .app],
    ]
    var allowedPrefix = "+1"
    var callsPerSecond = 100

    func sends(_ flow: DayFlow, to team: Team) -> Bool { webhooks[team]?.contains(flow) == true }

    var text: String {
        let endpoints = Team.allCases.map { team in
            let names = webhooks[team, default: []].map(\.rawValue)
            return "\(team): { url: 'http://127.0.0.1:\(team.port)/', flows: \(names) },"
        }
        return "flows: { \(flows.map(\.settings).joined()) }, webhooks: { \(endpoints.joined()) }"
    }
}
