@testable import TestSupport
import HTTP

extension LocalCluster {
    func scrape(_ node: Int) throws -> Exposition {
        try Exposition(get("/metrics", at: node, token: nil).text)
    }

    /// Starts the nodes with a webhook, a checker and an expiring client, and waits for a page of node 1 on
    /// which every metric has a sample.
    func startWithEveryMetric() throws -> Exposition {
        try add(clients: ["ivr": "scopes: ['report'], expires_at: '2100-01-01T00:00:00Z'"])
        try edit(secretsFile) {
            let sections = [("webhooks", "abcd"), ("checkers", "efgh")].map { name, text in
                "\(name): { hook: { secrets: ['whsec_\(String(repeating: text, count: 8))'] } }, "
            }
            return $0.replacingFirst("digest_key:", with: sections.joined() + "digest_key:")
        }
        // Deliveries stay within the cluster, and fail.
        let endpoint = try "{ hook: { url: 'http://127.0.0.1:\(httpPort(2))/hook' } }"
        let section = "webhooks: \(endpoint), checkers: \(endpoint), "
        for node in numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst("journal:", with: section + "journal:")
            }
            try start(node)
        }
        try awaitReady()
        return try eventually("every metric has a sample") {
            let page = try scrape(1)
            return page.families.values.contains(where: \.samples.isEmpty) ? nil : page
        }
    }
}
