internal import Verification

enum Key: String, Hashable {
    case right, wrong, fraud, agent
}

/// One thing that happens; calls and attempts are numbered from 0.
enum Event: Hashable, CustomStringConvertible {
    /// The bank sends a call to an attempt's URL, or without one to the fixed URL, perhaps with its own menu's digits.
    case arrive(call: Int, attempt: Int?, menu: Key?)
    /// With `isQueued` the node has no majority: it queues the key and holds the call.
    case press(call: Int, Key, isQueued: Bool)
    /// The queued key reaches the log by itself.
    case drain(call: Int)
    /// The document runs to its end without a key.
    case proceed(call: Int)
    /// The caller presses nothing until Verdict stops asking.
    case staySilent(call: Int)
    case detectMachine(call: Int)
    case hangUp(call: Int)
    /// The platform sends the call's last recorded request again.
    case retry(call: Int)
    case openSecond
    case confirmInApp
    /// Digits through the JSON API, without a call.
    case type(Key, attempt: Int)
    case pass(seconds: UInt32)

    case probe(SubjectProbe)

    // Only in a dialled attempt.
    /// The pending dial is sent; without one, the backend first asks for another ring.
    case dial(Carriers.Response)
    case carrierAnswersLate
    /// The call ends, and its status callback is lost.
    case loseEnd(call: Int)

    // Only in a flow with a checker.
    /// Keys that the checker will judge.
    case enterPIN(call: Int)
    /// The result of a request to the checker reaches the log; unanswered requests are numbered oldest first.
    case finishCheck(Int, DigitsEntry)
    /// The call is held for want of its result, which may still reach the log, or never.
    case loseResult(call: Int)
    case cancel
    /// More entries through the JSON API than may be checked at once; their results are lost.
    case guessInParallel

    // These try to go on for ever, and nothing follows them.
    /// The first call answers every gather with these digits.
    case persist(String)
    /// The same with a PIN, whose checks all have this result; `nil` if they are lost.
    case persistWithPIN(DigitsEntry?)
    /// Entries and their repeats, each after the reservation before it has run out.
    case guessSlowly
    case guessLate
    case guessByOpen
    /// A mailbox's greeting answers the call's gathers with tones.
    case playGreeting(call: Int)

    var isLast: Bool {
        switch self {
        case .persist, .persistWithPIN, .guessSlowly, .guessLate, .guessByOpen, .playGreeting: true
        case .probe(let probe): probe != .reportFraud
        default: false
        }
    }

    var description: String {
        let names = Scenario.calls
        return switch self {
        case .arrive(let call, let attempt, let menu):
            "\(names[call]) requests \(attempt.map { "the URL of va_\($0 + 1)" } ?? "the fixed URL")"
                + (menu.map { " with the \($0) digits from a menu" } ?? "")
        case .press(let call, let key, let isQueued):
            "\(names[call]) presses the \(key) digits"
                + (isQueued ? ", which wait in an intake" : "")
        case .drain(let call): "the queued digits of \(names[call]) are committed"
        case .proceed(let call): "\(names[call]) presses nothing"
        case .staySilent(let call): "\(names[call]) stays silent to the end"
        case .detectMachine(let call): "\(names[call]) is found to be a machine"
        case .hangUp(let call): "\(names[call]) ends"
        case .retry(let call): "the last request of \(names[call]) is sent again"
        case .openSecond: "va_2 is opened for \(names[0])"
        case .confirmInApp: "the app verifies va_1"
        case .type(let key, let attempt):
            "the \(key) digits are reported for va_\(attempt + 1), without a call"
        case .pass(let seconds): "\(seconds) seconds pass"
        case .persist(let digits): "\(names[0]) answers every gather with \"\(digits)\""
        case .enterPIN(let call): "\(names[call]) enters a PIN"
        case .finishCheck(let number, let result):
            "unanswered check \(number + 1) is committed as \(result)"
        case .loseResult(let call): "\(names[call]) is held, since its result is lost or late"
        case .probe(let probe): probe.rawValue
        case .dial(let response): "the phone is to ring, and the carrier \(response.rawValue)"
        case .carrierAnswersLate: "the carrier's late response arrives"
        case .loseEnd(let call): "\(names[call]) ends, and its status callback is lost"
        case .playGreeting(let call): "a mailbox plays tones on \(names[call])"
        case .cancel: "va_1 is cancelled"
        case .guessInParallel: "a client reports many PINs for va_1 at once"
        case .persistWithPIN(let result):
            "\(names[0]) answers every gather with a PIN, and each check is "
                + (result.map { "\($0)" } ?? "lost")
        case .guessSlowly: "a client reports and repeats PINs, whose results are lost"
        case .guessLate: "a client reports wrong codes for va_1, and then the right one"
        case .guessByOpen:
            "another client repeats the open of va_1 with a wrong and with the right code"
        }
    }
}
