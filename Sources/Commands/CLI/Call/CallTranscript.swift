import CallPlayback
import Configuration
import Client

/// Prints a call line by line as it happens, or as one JSON object at its end.
final class CallTranscript {
    struct Summary: Encodable {
        var attempt: String
        var flow: String?
        var provider: String
        /// `nil` if a dial has led to no call.
        var call: String?
        var state: String
        var reason: String?
        var cause: String?
        /// The attempt is verified, and not for another call.
        var passed: Bool
        var transcript: [CallNote] = []
    }

    private let arguments: Arguments
    private var notes: [CallNote] = []

    private var isJSON: Bool { arguments.has("--json") }

    init(_ arguments: Arguments) { self.arguments = arguments }

    func add(_ note: CallNote) {
        if isJSON { notes.append(note) } else { print(note.who, text(of: note)) }
    }

    func finish(_ summary: Summary) throws(CommandFailure) {
        guard !isJSON else {
            var summary = summary
            summary.transcript = notes
            return Terminal.print(try JSON.text(summary))
        }
        var text = summary.state
        if let reason = summary.reason ?? summary.cause { text += " (\(reason))" }
        if summary.state == "verified", !summary.passed { text += ", but not for this call" }
        print("outcome", "\(text); \(details(summary.attempt))")
    }

    private func print(_ who: String, _ text: String) {
        Terminal.print("\(who.padded(to: 10))  \(text.escapingControls())")
    }

    private func details(_ attempt: String) -> String {
        "details: \(arguments.suggestedCommand("attempt", "timeline", attempt))"
    }

    private func text(of note: CallNote) -> String {
        let text = note.text ?? ""
        let node = "node \(note.node ?? 0) \(note.region ?? "")"
        func request(_ text: String) -> String {
            let place = "\(text.padded(to: 24)) → "
            return place + (note.result.map { "\(node.padded(to: 16)) \($0)" } ?? node)
        }
        return switch note.kind {
        case .request: request(text)
        case .retry: request("  the same again")
        case .failure: "\(node) failed: \(note.result ?? "")"
        case .heard: "hears\(note.language.map { " (\($0))" } ?? ""): \(text)"
        case .pressed: "presses \(text)"
        case .silence: "presses no key"
        case .pause: "pauses for \(text) s"
        case .hangup: "hangs up"
        case .sent: "sends the call to \(text)"
        case .fetched: "requests \(text)"
        case .returned: "returns \(text) to the calling page"
        case .rings: "rings: \(text)"
        case .ended: "the call has ended; \(details(text))"
        }
    }
}
