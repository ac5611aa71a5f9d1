package import Client
package import HTTP
package import Providers
import Verification

/// A voice platform's side of a call, without I/O: it signs requests and reads the documents that it gets.
package protocol PlatformClient: Sendable {
    /// The provider's name in URLs.
    var name: String { get }
    /// Its signature does not cover the URL, so the URL in its settings needs the attempt's token.
    var needsURLToken: Bool { get }
    /// It can repeat a failed request at a fallback URL.
    var hasFallbackURL: Bool { get }
    /// That URL is the same for all calls, so it names no attempt.
    var hasFixedFallbackURL: Bool { get }

    /// The signed request, or `nil` for a status that the platform does not report.
    ///
    /// `now` is the time of delivery in Unix milliseconds, which some signatures cover.
    func request(for event: CallEvent, to link: CallLink, now: UInt64) -> PlatformRequest?

    /// Reads the response to a request for `url`.
    func document(_ body: [UInt8], from url: CallURL) throws(DocumentError) -> CallDocument
}

extension PlatformClient {
    package var hasFallbackURL: Bool { false }
    package var hasFixedFallbackURL: Bool { false }

    /// The URL in the platform's settings, for the first request, status callbacks and fallback.
    package func link(to attempt: String, at origin: String, urlToken: String) -> CallLink {
        let query = needsURLToken ? "?t=\(PercentEncoding.encode(urlToken.utf8))" : ""
        return CallLink(CallURL(origin: origin, target: APIPath.callback(name, attempt) + query))
    }
}

extension ClusterFile {
    /// The client that signs with this file's credentials for a provider.
    package func platform(named name: String) throws(CommandFailure) -> any PlatformClient {
        let client: (any PlatformClient)?
        switch name {
        case TwilioProvider.name: client = providers?.twilio.map { TwiMLClient(twilio: $0.secret) }
        case SignalWireProvider.name:
            client = providers?.signalwire.map { TwiMLClient(signalWire: $0.secret) }
        case TelnyxProvider.name: client = providers?.telnyx?.key.map { TwiMLClient(telnyx: $0) }
        case VonageProvider.name: client = providers?.vonage.map { VonageClient($0) }
        case PlivoProvider.name: client = providers?.plivo.map { PlivoClient(secret: $0.secret) }
        case JambonzProvider.name:
            client = providers?.jambonz.map { JambonzClient(secret: $0.secret) }
        case BandwidthProvider.name: client = providers?.bandwidth.map { BandwidthClient($0) }
        case VoiceXMLProvider.name: client = VoiceXMLClient()
        case AsteriskProvider.name:
            client = providers?.asterisk.map { TwiMLClient(asterisk: $0.secret) }
        default:
            let all = providerNames.joined(separator: ", ")
            throw CommandFailure(.usage, "the provider \"\(name)\" is not one of \(all)")
        }
        guard let client else {
            throw CommandFailure(
                .usage,
                "the cluster file has no usable providers.\(name) to sign requests with"
            )
        }
        return client
    }
}

/// What a platform tells Verdict about a call.
package struct CallEvent: Sendable {
    package enum Kind: Hashable, Sendable {
        /// The call was answered and needs its first document.
        case first
        /// A gather's result; empty for silence.
        case gathered(String)
        case redirect
        case status(CallStatus)
    }

    package var kind: Kind
    package var call: String
    /// When it happened, in Unix milliseconds; a repeated delivery keeps it.
    package var time: UInt64
    /// For a request to the fallback URL: the URL that failed.
    package var failedURL: CallURL?
    /// The gather has ended because no further key came.
    package var hasTimedOut = false
    package var isAnsweredByMachine = false

    package init(kind: Kind, call: String, time: UInt64, failedURL: CallURL? = nil) {
        (self.kind, self.call, self.time, self.failedURL) = (kind, call, time, failedURL)
    }

    var digits: String? { if case .gathered(let digits) = kind { digits } else { nil } }
    package var status: CallStatus? { if case .status(let status) = kind { status } else { nil } }

    /// The call's status in Twilio's words, which most platforms have adopted.
    package var twilioStatus: String {
        switch status ?? .answered {
        case .initiated: "initiated"
        case .ringing: "ringing"
        case .answered: "in-progress"
        case .ended(.completed): "completed"
        case .ended(.busy): "busy"
        case .ended(.noAnswer): "no-answer"
        case .ended(.failed), .ended(.declined): "failed"
        case .ended(.canceled): "canceled"
        }
    }
}

/// A request with the URL that it is for.
package struct PlatformRequest: Sendable {
    package var url: CallURL
    package var http: Request

    var body: [UInt8] { http.body }

    init(_ url: CallURL, form: [(String, String)]) {
        let pairs = form.map { "\($0.0)=\(PercentEncoding.encode($0.1.utf8))" }
        self.init(
            url,
            "application/x-www-form-urlencoded",
            Array(pairs.joined(separator: "&").utf8)
        )
    }

    init(_ url: CallURL, json members: (inout JSONText) -> Void) {
        self.init(url, "application/json", JSONText.bytes(ofObject: members))
    }

    package init(_ request: Request) {
        (url, http) = (CallURL(origin: "", target: request.target), request)
    }

    private init(_ url: CallURL, _ type: String, _ body: [UInt8]) {
        self.url = url
        http = Request(
            method: .post,
            target: url.target,
            headers: Headers([("Content-Type", type)]),
            body: body
        )
    }

    func adding(_ name: String, _ value: String) -> PlatformRequest {
        var request = self
        request.http.headers.append(name, value)
        return request
    }
}
