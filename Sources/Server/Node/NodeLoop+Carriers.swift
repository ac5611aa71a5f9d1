import Configuration
import HTTP
import Providers
import Replica
import Requests
import Verification

/// What a node can tell about faults in the setup of its carriers.
extension NodeLoop {
    func carriersBody() -> [UInt8] {
        DialBody.carriers(dialer.carriers, replica.machine.dialLedger, at: clusterTime) { json in
            json.key("public")
            json.beginArray()
            for origin in configuration.publicOrigins { json.string(origin.text) }
            json.endArray()
            refusedCallbacks.write(at: clusterTime, to: &json)
        }
    }

    /// Looks for the URL that a test call's refused callback was signed for.
    ///
    /// The response does not depend on the result. Only a test's first refusal is examined, so that a sender can neither
    /// time the search nor load the node with it.
    func diagnose(
        _ failure: AuthenticationFailure,
        of request: Request,
        from provider: any Provider,
        in context: CallbackContext
    ) {
        guard var test = refusedTest(of: context.attempt, reason: failure.rawValue) else { return }
        test.signsURL = provider.traits.authentication == .signedURL
        if test.signsURL, failure == .signatureMismatch {
            test.signedFor = (request.claimedOrigins + currentPeers.compactMap(\.publicOrigin))
                .first {
                    var context = context
                    context.origins = [$0]
                    return (try? provider.read(request, in: context)) != nil
                }
        }
        refusedCallbacks.add(test)
    }

    /// `nil` unless the attempt is a carrier test without an earlier refusal.
    func refusedTest(of attempt: AttemptID?, reason: String) -> RefusedCallbacks.Test? {
        guard let attempt, attempt.text.hasPrefix(CarrierTestFlow.attemptPrefix),
            !refusedCallbacks.hasTest(attempt),
            RequestHandler.knownFlow(of: attempt, in: &replica)?.name == CarrierTestFlow.name
        else { return nil }
        return .init(attempt: attempt, reason: reason, signsURL: false)
    }
}
