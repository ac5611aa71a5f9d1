package import HTTP
package import Verification

/// A voice platform: it authenticates its requests, says what they report, and renders scripts in its language.
///
/// Keys, steps, holds, prompts and Verdict's own URLs are the same for all platforms: see `receive` and `Dialogue`.
package protocol Provider: Sendable {
    /// The name in URLs, secrets, callback keys and metrics.
    static var name: String { get }

    var traits: ProviderTraits { get }

    /// Authenticates a request by the platform's own scheme, and says what its fields report.
    func read(_ request: Request, in context: CallbackContext) throws(CallbackError) -> CallReport

    /// The same script gives the same bytes; one without verbs acknowledges a notification.
    func render(_ script: CallScript) -> Response
}

extension Provider {
    package var name: String { Self.name }
}

/// The names of all platforms.
package let providerNames = [
    TwilioProvider.name, SignalWireProvider.name, TelnyxProvider.name, VonageProvider.name,
    PlivoProvider.name, JambonzProvider.name, BandwidthProvider.name, VoiceXMLProvider.name,
    AsteriskProvider.name,
]

/// How a platform differs in what the shared code has to do for it.
package struct ProviderTraits: Sendable {
    package enum Authentication: Sendable {
        /// The platform's signature covers the URL.
        case signedURL
        /// The platform's credentials leave the URL out, so the URL needs a token.
        case credentialsAndToken
        /// The URL's token is the only credential, and Verdict's URLs carry the call's ID.
        case tokenOnly
    }

    /// How long a callback may wait in all: the platform's read timeout, less the time on the network.
    package var maxHoldSeconds: UInt8
    package var authentication: Authentication
    package var reportsRinging = true
    package var needsAbsoluteURLs = false
    /// After an error status the platform asks a fallback URL; otherwise the call would end.
    package var hasFallbackURL = false
    /// A document can name a fallback URL for each of its requests.
    package var takesFallbackURLs = false
    /// It reads retry settings from a URL's fragment.
    package var takesConnectionOverrides = false
    /// A gather requests its action even if no key was pressed.
    package var postsSilence = false
    /// Its status callbacks are told from its other requests by their sequence numbers alone.
    package var alwaysNumbersEvents = false
    /// A request to a step's URL may lack the call's ID, so the URL has it.
    package var mayOmitCallID = false
    /// It may run the response to the result of machine detection.
    package var runsDetectionResponse = false
    /// Any verbs in the response to machine detection replace those that the call is running.
    package var detectionInterrupts = false
    /// Its create-call request cannot name an extension, so the call's first document keys it.
    package var keysExtensionByVerb = false
    /// The longest entry that a gather can collect.
    package var maxDigits: UInt8 = 32
    /// The `WWW-Authenticate` value of a 401 after which the platform sends its credentials.
    package var challenge: String?
    /// It sends each request without credentials first, so that 401 is no failure.
    package var awaitsChallenge = false

    package var maxHold: Duration { .seconds(maxHoldSeconds) }
}

/// What a node knows about a request besides its bytes.
package struct CallbackContext: Sendable {
    /// At least one.
    package var origins: [PublicOrigin]
    package var keys: AttemptKeys
    package var now: WallTime
    /// `nil` while the attempt of a call at the fixed URL is not known.
    package var attempt: AttemptID?
    /// The path names no attempt.
    package var isAtFixedURL: Bool
    /// The request is read as if it had none.
    package var ignoresDigits = false

    package init(
        origins: [PublicOrigin],
        keys: AttemptKeys,
        now: WallTime,
        attempt: AttemptID?,
        isAtFixedURL: Bool = false
    ) {
        self.origins = origins
        self.keys = keys
        self.now = now
        self.attempt = attempt
        self.isAtFixedURL = isAtFixedURL
    }
}
