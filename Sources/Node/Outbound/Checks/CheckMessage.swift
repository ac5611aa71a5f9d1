import Configuration
import HTTP
import Providers
import Requests
import Text
package import Verification

/// The HTTP messages of a check.
package enum CheckMessage {
    static func request(
        for order: CheckOrder,
        to checker: CheckerSettings,
        credentials: WebhookCredentials,
        keys: AttemptKeys,
        at wall: WallTime
    ) -> OutboundRequest {
        var json = JSONText()
        json.beginObject()
        json.member("type", "digits.check")
        json.member("timestamp", milliseconds: wall.milliseconds)
        json.key("data")
        json.beginObject()
        json.member("attempt", order.callback.attempt.text)
        json.member("flow", order.permit.flow)
        json.member("subject", order.permit.subject)
        if let call = order.callback.call { json.member("call", call) }
        json.member("digits", String(bounded: order.keys.bytes))
        json.endObject()
        json.endObject()
        return WebhookMessage.signed(
            json.bytes,
            id: keys.checkID(of: order.callback, digits: order.keys.bytes),
            to: checker.target,
            credentials: credentials,
            at: wall
        )
    }

    /// The reason of a failure quotes nothing of the response, which may echo the digits.
    package static func read(_ result: OutboundResult) -> (DigitsEntry, reason: String) {
        switch result {
        case .failed(let failure):
            return (failure.mayHaveBeenSent ? .failed : .notSent, failure.reason)
        case .response(let response, let isComplete):
            guard response.status == 200 else { return (.failed, "status \(response.status)") }
            guard isComplete,
                case .object(let members)? = try? JSONParser.parse(response.body, as: .json).value,
                case let named = members.filter({ $0.name == "right" }), named.count == 1,
                case .bool(let isRight) = named[0].value
            else { return (.failed, "the body is not a JSON object with a boolean member right") }
            return (isRight ? .right : .wrong, "")
        }
    }
}
