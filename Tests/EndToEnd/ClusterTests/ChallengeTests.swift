@testable import TestSupport
import Digest
import HTTP
import Testing

extension ClusterTests {
    @Suite("a platform that sends its credentials only after a 401")
    struct Challenges {
        @Test("the challenge is no failure, but a wrong password and a missing signature are")
        func challenge() throws {
            try withCluster(nodes: 1) { cluster in
                func post(_ provider: String, _ headers: [(String, String)] = []) throws -> Response
                {
                    try cluster.send(
                        "POST",
                        "/v1/callbacks/\(provider)",
                        at: 1,
                        token: nil,
                        headers: headers,
                        body: "{}"
                    )
                }
                func failures() throws -> Double? {
                    try cluster.scrape(1).value("verdict_http_unauthenticated_total")
                }
                let challenge = try post("bandwidth")
                #expect(challenge.status == 401 && challenge.headers.count("www-authenticate") == 1)
                #expect(try failures() == 0)

                let wrong = "Basic " + Base64.string(Array("user:wrong".utf8))
                #expect(try post("bandwidth", [("Authorization", wrong)]).status == 403)
                #expect(try failures() == 1)
                try cluster.awaitLog("signature_mismatch", at: 1)
                #expect(try !cluster.log(1).contains("missing_header"))

                // Vonage signs its first try, unless signed webhooks are turned off.
                #expect(try post("vonage").status == 401)
                #expect(try failures() == 2)
            }
        }
    }
}
