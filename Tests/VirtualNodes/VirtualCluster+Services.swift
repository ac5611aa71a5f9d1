@testable import TestSupport
import API
import HTTP
import Outbound

extension VirtualCluster {
    var receiver: VirtualService { service(port: 2) }

    /// Adds `receiver` under the name `crm`.
    func configureWebhook(_ settings: String = "") throws {
        let section = "webhooks: { crm: { url: '\(receiver.url)/hook?key=hidden', \(settings) } }"
        for node in numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst("flows: {", with: "\(section), flows: {")
            }
        }
        let secret = "whsec_" + String(repeating: "dcba", count: 8)
        try edit(secretsFile) {
            $0.replacingFirst(
                "digest_key:",
                with: "webhooks: { crm: { secrets: ['\(secret)'] } }, digest_key:"
            )
        }
    }

    /// A further carrier, for `configure`; without a status it hangs.
    func carrier(_ status: Int?, _ body: String = "{}") -> VirtualService {
        let carrier = service(port: 10 + carriers.count)
        if let status { carrier.answer(status, body) }
        carriers.append(carrier)
        return carrier
    }
}

extension VirtualService: TestCarrier {
    var api: String { url }
    var requests: [[String: String]] { exchanges.map(\.fields) }
    var authorizations: [String] { exchanges.compactMap { $0.header("Authorization") } }
}

extension VirtualService.Exchange {
    var fields: [String: String] { (try? Form(request.body ?? []))?.dictionary ?? [:] }
}
