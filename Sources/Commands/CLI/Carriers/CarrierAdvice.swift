import Client
import Providers

/// For each way in which a test call fails: the likely cause, and on the next line the setting to change.
struct CarrierAdvice {
    let carrier: CarrierList.Carrier

    private var entry: String { "carrier \(carrier.name) in dialing.carriers" }
    private var signingSecret: String { "providers.\(carrier.provider) in the secrets file" }
    /// `verdict agi` takes its URLs and its secret from its own file.
    private var isPBX: Bool { carrier.provider == AsteriskProvider.name }

    var credentials: String {
        """
        a wrong token, password or account for the carrier's API.
        Correct carriers.\(carrier.name) in every node's secrets file, and reload the nodes.
        """
    }

    var callerID: String {
        """
        an unverified caller ID.
        Set "from" of \(entry) to a number that the account owns or has verified.
        """
    }

    var keys: String {
        """
        the key was not pressed, a mailbox answered, or the line garbles keys.
        If you did press it, check the trunk's DTMF mode. If you heard no prompt, read the carrier's call log.
        """
    }

    var unanswered: String {
        """
        nobody picked up, or the network rejected the call.
        If the phone did not ring, check the number, the trunk, and "from" of \(entry).
        """
    }

    func failure(of dial: Attempt.Dial) -> String {
        if dial.carrier == nil {
            return """
                the leader lacks this carrier, or other calls use up its rate.
                Compare \(entry) on all nodes, and check its "calls_per_second".
                """
        }
        if dial.detail?.contains("public origin") == true {
            return """
                the carrier cannot reach the public origin.
                Set "public" in the nodes' configurations to an https origin on the internet.
                """
        }
        if dial.detail?.hasPrefix("no OAuth token") == true {
            return """
                the token endpoint is failing, or the leader cannot reach it.
                Check "token_url" of \(entry), and the leader's firewall and proxy.
                """
        }
        if dial.status == "refused", dial.detail?.hasPrefix("status") == true {
            return """
                the carrier refuses the account, the request or the number.
                Look the response up in its documentation. Check "\(isPBX ? "endpoint" : "from")" of \(entry), the account and the number.
                """
        }
        return """
            the carrier's API is failing, or the leader cannot reach it.
            Check "api" and "ca" of \(entry), and the leader's firewall and proxy.
            """
    }

    func silence(origins: [String]) -> String {
        let setting =
            isPBX
            ? "\"nodes\" and \"ca\" in the PBX's verdict.json5, and Asterisk's log"
            : "\"public\" in the nodes' configurations, also under \"peers\", and its DNS name, certificate and firewall"
        return """
            the carrier cannot reach the public origin (\(Set(origins).sorted().joined(separator: ", "))).
            Check \(setting).
            """
    }

    func signature(_ refusal: CarrierList.RefusedTest, origins: [String]) -> String {
        let known = origins.joined(separator: ", ")
        if let origin = refusal.signed_for {
            return """
                the signature was made for another URL, at \(origin).
                Add that origin to the node's "public", which has \(known).
                """
        }
        let wrongSecret = """
            a wrong token or key for signatures.
            Set \(signingSecret) to what \(isPBX ? "the PBX's verdict.json5 has as \"secret\"" : "the account signs with"), and reload the nodes.
            """
        switch AuthenticationFailure(rawValue: refusal.reason) {
        case .signatureMismatch where refusal.signs_url:
            return """
                \(wrongSecret)
                If that is right, the signature was made for another URL: the carrier must call the node's "public" \
                (\(known)), and no proxy may change the path or the query.
                """
        case .timestampOutOfTolerance:
            return "a wrong clock.\nSynchronise the clocks of the nodes."
        case .missingHeader:
            return """
                the carrier does not sign its callbacks, or a proxy drops the header.
                Switch signing on in the account, with the secret of \(signingSecret).
                """
        case .missingURLToken, .urlTokenMismatch, .bodyHashMismatch, .bodyNotCovered:
            return """
                the request was changed on its way.
                Have the proxy at the node's "public" (\(known)) pass on the query and the body as they are.
                """
        case .accountNotAllowed:
            return
                "the call belongs to another account.\nAllow that account under \(signingSecret)."
        default: return wrongSecret
        }
    }
}
