import Configuration
import Server
import Testing

@Suite("the proxy variables follow the usual conventions")
struct ProxyEnvironmentTests {
    private func route(_ url: String, _ variables: [String: String]) throws -> String {
        switch ProxyEnvironment({ variables[$0] }).route(to: try #require(WebOrigin(url))) {
        case .direct: "direct"
        case .proxy(let proxy): "\(proxy)"
        case .invalid(let variable): "invalid \(variable)"
        }
    }

    @Test(
        "a variable names the proxy for its scheme",
        arguments: [
            ("https://a.example", ["HTTPS_PROXY": "http://u:p@w@p:3128/"], "proxy p:3128"),
            ("https://a.example", ["HTTPS_PROXY": "q:1", "https_proxy": "p:2"], "proxy p:2"),
            ("https://a.example", ["HTTPS_PROXY": "[::1]", "https_proxy": ""], "proxy [::1]:80"),
            ("https://a.example", ["HTTPS_PROXY": "socks5://u:p@p:1"], "invalid HTTPS_PROXY"),
            ("https://a.example", ["http_proxy": "p:1"], "direct"),
            ("http://a.example", ["http_proxy": "p:1"], "proxy p:1"),
            ("http://a.example", ["HTTP_PROXY": "p:1", "https_proxy": "p:1"], "direct"),
            ("http://127.0.0.1", ["http_proxy": "p:1"], "direct"),
        ]
    )
    func choice(url: String, variables: [String: String], expected: String) throws {
        #expect(try route(url, variables) == expected)
    }

    @Test(
        "NO_PROXY names hosts, domains and ranges",
        arguments: [
            ("a.bank.example", "*", true), ("a.bank.example", "x, BANK.example", true),
            ("bank.example", ".bank.example", true), ("a.bank.example.", "*.bank.example", true),
            ("mybank.example", "bank.example", false), ("bank.example", ",.", false),
            ("bank.example", "bank.example:443", true), ("bank.example", "bank.example:80", false),
            ("10.1.2.3", "10.0.0.0/15", true), ("10.2.2.3", "10.0.0.0/15", false),
            ("10.1.2.3", "2.3", false), ("10.1.2.3", "10.1.2.3/99", false),
            ("[::1]", "0::1", true), ("[::1]:8443", "[::1]:8443", true),
            ("[fd00::1]", "fc00::/7", true),
        ]
    )
    func exceptions(host: String, list: String, isDirect: Bool) throws {
        let found = try route("https://\(host)", ["HTTPS_PROXY": "p:1", "NO_PROXY": list])
        #expect((found == "direct") == isDirect)
    }
}
