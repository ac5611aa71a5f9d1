import HTTP
import Providers
import Testing

@Suite("Carriers' errors")
struct CarrierErrorTests {
    private func response(_ status: Int, _ body: String) -> Response {
        Response(
            status: status,
            contentType: "application/json",
            body: Array(body.replacing("'", with: "\"").utf8)
        )
    }

    private func result(_ provider: String, _ status: Int, _ body: String) throws -> CarrierResult {
        try #require(CarrierKind.named(provider)).make(
            CarrierOptions(from: "+15005550001"),
            CarrierCredentials()
        ).result(of: response(status, body))
    }

    @Test("a fault of the account is explained, and lets another carrier try")
    func account() throws {
        let cases: [(String, Int, String, String)] = [
            ("twilio", 403, "{'code':10005}", ", code 10005: calls are disabled"),
            (
                "twilio", 400, "{'code':0}",
                ", code 0: a trial or restricted account must be upgraded"
            ),
            ("twilio", 400, "{'code':21210}", ", code 21210: the caller ID"),
            (
                "telnyx", 403, "{'errors':[{'code':'10010'}],'telnyx_error':{'error_code':'D38'}}",
                ", code 10010 D38: the application"
            ),
            ("telnyx", 403, "{'errors':[{'code':'90041'}]}", ", code 90041: the account is at"),
            ("telnyx", 404, "{'errors':[{'code':'10005'}]}", ", code 10005: the account in"),
            ("signalwire", 400, "{'errors':[{'code':'21210'}]}", ", code 21210: the caller ID"),
            ("signalwire", 400, "{'code':21210}", ", code 21210: the caller ID"),
            ("jambonz", 403, "{'msg':'insufficient permissions'}", ": the credentials"),
            ("vonage", 403, "{'type':'https://a.example/b#low-balance'}", ", code low-balance: "),
            (
                "vonage", 400, "{'invalid_parameters':[{'name':'from'}]}",
                ", code from: the caller ID"
            ),
            ("bandwidth", 403, "{'type':'authorization-error'}", ", code authorization-error: "),
            ("bandwidth", 400, "{'description':'Invalid from: 555'}", ", code from: the caller ID"),
            ("plivo", 400, "{'error':'Invalid from number 555'}", ", code from: the caller ID"),
            (
                "plivo", 403, "{'error':'Your account is not verified'}",
                ", code unverified: a trial"
            ),
            (
                "bandwidth", 400, "{'description':'Could not create call: Application id 7'}",
                ", code applicationId: "
            ),
            (
                "bandwidth", 400, "{'description':'Missing at least one required field'}",
                ", code applicationId: "
            ),
            ("twilio", 403, "{'code':20010}", ", code 20010: the account"),
            ("twilio", 400, "{'code':573002}", ", code 573002: the account"),
            ("telnyx", 403, "{'errors':[{'code':'20014'}]}", ", code 20014: the account"),
            ("telnyx", 403, "{'telnyx_error':{'error_code':'D46'}}", ", code D46: the account"),
            ("plivo", 401, "", ": the credentials"), ("asterisk", 401, "", ": the credentials"),
        ]
        for (provider, status, body, detail) in cases {
            let refusal = try result(provider, status, body)
            #expect(refusal.kind == .declined, "\(provider) \(body)")
            #expect(refusal.detail.hasPrefix("status \(status)\(detail)"))
            #expect(try result(provider, 500, body).kind == .unknown)
        }
    }

    @Test("a long explanation is understood like a short one")
    func longExplanation() throws {
        let advice = String(repeating: " Please see the documentation.", count: 40)
        for (provider, start) in [
            ("bandwidth", "{'description':'Invalid from: 555."),
            ("plivo", "{'error':'Invalid from number 555"),
        ] {
            let refusal = try result(provider, 400, start + advice + "'}")
            #expect(refusal.kind == .declined, "\(provider)")
            #expect(refusal.detail.hasPrefix("status 400, code from: the caller ID"))
        }
    }

    @Test("Twilio's code for a blocked number also names the business profile")
    func businessProfile() throws {
        let refusal = try result("twilio", 400, "{'code':21216}")
        #expect(refusal.kind == .blocked && refusal.detail.contains("business profile"))
        #expect(try !result("twilio", 400, "{'code':13225}").detail.contains("profile"))
    }

    @Test("a fraud block, an invalid number and an unknown code are final")
    func destination() throws {
        let cases: [(String, Int, String)] = [
            ("twilio", 400, "{'code':21211}"), ("twilio", 400, "{'code':21215}"),
            ("twilio", 429, "{'code':21216}"), ("twilio", 400, "{'code':99999}"),
            ("telnyx", 403, "{'errors':[{'code':'10010'}]}"),
            ("telnyx", 403, "{'errors':[{'code':'10010'}],'telnyx_error':{'error_code':'D41'}}"),
            ("signalwire", 400, "{'errors':[{'code':'21217'},{'code':'21210'}]}"),
            ("telnyx", 404, "{'telnyx_error':{'error_code':'D14'}}"),
            ("plivo", 403, "{'error':'Calls to this region are barred'}"),
            ("vonage", 403, "{'type':'#15005550006'}"),
            ("bandwidth", 400, "{'description':'Invalid to: +15005550006'}"),
        ]
        for (provider, status, body) in cases {
            let refusal = try result(provider, status, body)
            #expect(refusal.kind == .blocked && !refusal.detail.contains("555"), "\(body)")
        }
    }

    @Test("a token must fit into a header")
    func tokens() {
        let longest = String(repeating: "a", count: 8192)
        for token in [longest, longest + "a", "", #"a\r\nb"#] {
            switch OAuthClient.grant(
                in: response(200, "{'access_token':'\(token)','expires_in':60}")
            ) {
            case .token(let read, let lifetime):
                #expect(read.bytes == Array(longest.utf8) && lifetime == .seconds(60))
            case .failed(let reason):
                #expect(token != longest && reason == "status 200, malformed body")
            }
        }
    }
}
