import HTTP
import Verification

extension NodeLoop {
    func showWebhooks(_ request: Request, _ exchange: Exchange) throws(Problem) {
        throw .unknownRoute
    }
    func replayWebhook(_ name: String, _ request: Request, _ exchange: Exchange) throws(Problem) {
        throw .unknownRoute
    }
    func changeWebhook(_ name: String, _ action: WebhookState.Action, _ exchange: Exchange)
        throws(Problem)
    { throw .unknownRoute }
}
