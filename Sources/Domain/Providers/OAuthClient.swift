private import Digest
package import HTTP

/// The messages of OAuth's client credentials grant (RFC 6749, section 4.4).
package struct OAuthClient: Sendable, Equatable {
    package enum Grant: Sendable {
        case token(Secret, lifetime: Duration)
        /// The reason quotes nothing of the response's body.
        case failed(String)
    }

    package static let maxTokenBytes = 8192
    /// For a response without `expires_in`.
    private static let defaultSeconds: UInt64 = 300

    private let login: Secret

    package init(id: String, secret: Secret) {
        login = Secret(bytes: Array("\(id):".utf8) + secret.bytes)
    }

    package static func == (a: Self, b: Self) -> Bool { a.login.bytes == b.login.bytes }

    package func request(to target: String) -> Request {
        Request(
            post: target,
            authorization: "Basic " + Base64.string(login.bytes),
            form: [("grant_type", "client_credentials")]
        )
    }

    package static func grant(in response: Response) -> Grant {
        let status = "status \(response.status)"
        guard (200..<300).contains(response.status) else {
            let isRefusal = [400, 401, 403].contains(response.status)
            return .failed(isRefusal ? "\(status): \(CarrierFault.credentials.meaning)" : status)
        }
        guard let body = JSONFields(try? JSONParser.parse(response.body, as: .json).value),
            let token = try? body.bytes("access_token"), (1...maxTokenBytes).contains(token.count),
            token.allSatisfy({ (0x21...0x7e).contains($0) })
        else { return .failed("\(status), malformed body") }
        let seconds = (try? body.bytes("expires_in")).flatMap { UInt64(decimal: $0, maxDigits: 8) }
        return .token(Secret(bytes: token), lifetime: .seconds(seconds ?? defaultSeconds))
    }
}
