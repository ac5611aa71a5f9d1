/// The voice platform of a scripted call, with what the checks must know about it.
package enum ScriptedPlatform: String, Hashable, Sendable, CaseIterable {
    case twilio, signalwire, telnyx, vonage, plivo, jambonz, bandwidth, vxml, asterisk

    /// Whether it has a callback of its own for an event.
    func reports(_ event: ScriptedPost.Event) -> Bool {
        switch (event, self) {
        case (.initiated, .plivo), (.answered, .plivo), (.answered, .jambonz): false
        case (.initiated, _), (.ringing, _), (.answered, _): self != .bandwidth && self != .vxml
        case (.ended(let status), .vxml): status == "completed"
        default: true
        }
    }

    /// What follows the call in a callback's key; `nil` for a poll or another channel's report.
    func keyEnd(of event: ScriptedPost.Event) -> String? {
        let isNumbered = [.twilio, .telnyx, .asterisk].contains(self)
        return switch event {
        case .initiated: "initiated/" + (isNumbered ? "0" : "~status")
        case .ringing: "ringing/" + (isNumbered ? "1" : "~status")
        case .answered: "answered/" + (isNumbered ? "2" : "~status")
        case .ended(let status):
            "ended/" + (isNumbered ? "3" : status == "no-answer" ? "~no_answer" : "~\(status)")
        case .voice: "answered/-"
        case .digits(let step, _): "digits/\(step)"
        case .poll, .outcome, .cancel: nil
        }
    }
}
