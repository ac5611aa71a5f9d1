package import HTTP
package import Verification

/// A platform's API for placing calls, with one account's credentials.
package protocol Carrier: Sendable {
    /// The create-call request, without `Host` and `Content-Length`.
    func request(for call: OutboundCall) -> Request

    /// Reads a complete response.
    func result(of response: Response) -> CarrierResult

    /// Set if each call needs an `accessToken`.
    var oauth: OAuthClient? { get }
}

extension Carrier {
    package var oauth: OAuthClient? { nil }
}

/// What a carrier's response says.
package struct CarrierResult: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// `call` is the ID that the platform's callbacks will have, if the response names it.
        case placed(call: String?)
        /// It certainly made no call, and another carrier may.
        case declined
        /// The destination is invalid or blocked; another carrier would only bypass that.
        case blocked
        case unknown
    }

    package let kind: Kind
    /// For the log: the status, the codes and our own words, since a carrier's messages quote the number.
    package let detail: String

    package init(_ kind: Kind, detail: String = "") { (self.kind, self.detail) = (kind, detail) }
}

/// A call to place.
package struct OutboundCall: Sendable {
    /// In E.164 form.
    package let to: String
    package let attempt: AttemptID
    /// Where the call asks for its first document, and reports its progress.
    package let url: String
    /// The same at the fallback origin.
    package let fallbackURL: String?
    /// As in `Callee`.
    package var `extension`: String?
    package var ringSeconds = 30
    /// The longest that the call may last.
    package var maxSeconds = 600
    package var detectsMachine = false
    package var accessToken: Secret?
    /// For credentials that expire.
    package var now = WallTime(milliseconds: 0)
    /// For a platform that takes the credentials for Verdict's URLs from the request.
    package var password: String { keys.password(of: attempt) }
    private let keys: AttemptKeys

    package init(
        to number: String,
        dial: UInt8,
        of attempt: AttemptID,
        on provider: any Provider,
        origin: PublicOrigin,
        fallback: PublicOrigin?,
        keys: AttemptKeys
    ) {
        var target =
            "/v1/callbacks/\(provider.name)/\(attempt.text)?\(StepQuery.dial)=\(keys.dialMark(dial, of: attempt))"
        if provider.traits.authentication != .signedURL {
            target += "&\(StepQuery.token)=\(keys.urlToken(of: attempt))"
        }
        (to, self.attempt, url) = (number, attempt, origin.text + target)
        fallbackURL = fallback.map { "\($0.text)\(target)&fallback=1" }
        self.keys = keys
    }

    /// The extension, with a vendor's spelling of a pause of one second.
    func digits(pause: String) -> String? { self.extension?.replacing(",", with: pause) }
}
