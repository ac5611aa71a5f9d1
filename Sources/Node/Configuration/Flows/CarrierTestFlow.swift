import Verification

/// The built-in flow of `verdict carrier test`.
///
/// It is in no configuration, so it changes no fingerprint. It asks for a code because an `approve` flow's fraud key
/// would raise an alert.
package enum CarrierTestFlow {
    package static let name = "verdict:carrier-test"
    package static let attemptPrefix = "carrier-test-"
    package static let key = "1"

    package static var settings: FlowSettings {
        var flow = FlowSettings(name: name, kind: .code)
        flow.prompt = "This is a test call from Verdict. Please press \(key)."
        flow.retryPrompt = "That was another key. Please press \(key)."
        (flow.digits, flow.grace, flow.expiresIn) = (1, 1, 180)
        flow.call = flow.definition.call
        flow.call?[.verified] = Speech("Thank you. The test is complete. Goodbye.")
        return flow
    }
}
