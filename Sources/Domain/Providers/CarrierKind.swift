package import Digest
import Text

/// What a platform's carrier needs from the configuration and the secrets.
package struct CarrierKind: Sendable {
    package static let all = [
        TwilioCarrier.kind, SignalWireCarrier.kind, TelnyxCarrier.kind, VonageCarrier.kind,
        PlivoCarrier.kind, JambonzCarrier.kind, BandwidthCarrier.kind, AsteriskCarrier.kind,
    ]

    package static func named(_ provider: String) -> CarrierKind? {
        all.first { $0.provider == provider }
    }

    package let provider: String
    /// The origin of the vendor's API; `nil` if each customer has their own.
    package let origin: String?
    /// The members that its entry in the secrets file must have.
    package let credentials: [String]
    package var optionalCredentials: [String] = []
    /// The vendor's OAuth token endpoint, if it has one.
    package var tokenURL: String?
    package var needsApplication = false
    package var takesSpeech = false
    package var needsEndpoint = false
    package var detectsMachines = true
    package let make: @Sendable (CarrierOptions, CarrierCredentials) -> any Carrier
}

/// The settings that go into a carrier's requests.
package struct CarrierOptions: Hashable, Sendable {
    /// The defaults for a call's speech, which jambonz requires with each call.
    package struct Speech: Hashable, Sendable {
        package var vendor = "google"
        package var language = "en-US"
        package var voice = "en-US-Standard-C"

        package init() {}
    }

    /// The caller ID, in E.164 form.
    package var from: String
    /// The ID of the vendor's application.
    package var application = ""
    package var speech = Speech()
    /// What a PBX dials, with `{number}` for the number, or `{digits}` for it without `+`.
    package var endpoint = ""

    package static func fill(endpoint: String, with number: String) -> String {
        endpoint.replacing("{number}", with: number).replacing("{digits}", with: number.dropFirst())
    }

    package init(from: String) { self.from = from }
}

/// A carrier's entry in the secrets file; what its platform does not use is empty.
package struct CarrierCredentials: Sendable {
    package var account = ""
    /// Empty if it is the account.
    package var username = ""
    package var password = Secret("")
    package var token = Secret("")
    package var oauth: OAuthClient?
    package var privateKey: RSAPrivateKey?

    package init() {}

    var basic: String {
        let user = username.isEmpty ? account : username
        return "Basic " + Base64.string(Array("\(user):".utf8) + password.bytes)
    }
    var bearer: String { "Bearer " + String(bounded: token.bytes) }
}
