import CallPlayback
import Client
import HTTP
import Providers
import Verification

/// A call that Twilio's create-call request asks for.
struct PlacedCall: Sendable {
    /// An error in the form of Twilio's API.
    struct Refusal: Error {
        let status: Int
        let code: Int
        let message: String

        init(_ status: Int, _ code: Int, _ message: String) {
            (self.status, self.code, self.message) = (status, code, message)
        }

        var response: Response {
            .json(status) {
                $0.member("code", code)
                $0.member("message", message)
                $0.member("status", status)
            }
        }
    }

    /// The destinations that fail with Twilio's test credentials, and their codes.
    private static let failingNumbers = [
        "+15005550001": (21217, "is not a valid number"),
        "+15005550002": (21214, "cannot be reached"),
        "+15005550003": (21215, "is in a country that the account may not call"),
        "+15005550004": (21216, "is blocked"),
    ]
    private static let callbacks = "/v1/callbacks/\(TwilioProvider.name)"

    let id = "CA\(randomHex(bytes: 16))"
    let from: String
    let to: String
    /// With a comma for each pause.
    let `extension`: String?
    let attempt: String
    let urls: CallPlayer.URLs
    /// The cluster file as it was when the request came.
    let file: ClusterFile

    init(_ request: Request, for file: ClusterFile) throws(Refusal) {
        let type = request.headers.first("content-type")?.lowercased() ?? ""
        guard type.hasPrefix("application/x-www-form-urlencoded"),
            let form = try? Form(request.body)
        else { throw Refusal(400, 20001, "the body must be a URL-encoded form") }
        guard let to = form.firstText("To") else { throw Refusal(400, 21201, "To is missing") }
        guard let from = form.firstText("From") else {
            throw Refusal(400, 21213, "From is missing")
        }
        guard E164.isValid(to) else { throw Refusal(400, 21211, "To must be \(E164.form)") }
        guard E164.isValid(from) else { throw Refusal(400, 21212, "From must be \(E164.form)") }
        if let (code, reason) = Self.failingNumbers[to] { throw Refusal(400, code, "To \(reason)") }
        let digits = form.firstText("SendDigits")
        guard digits.map({ $0.count <= 32 && $0.allSatisfy("0123456789ABCD*#wW".contains) }) ?? true
        else {
            throw Refusal(400, 21206, "SendDigits must be at most 32 keys and pauses")
        }
        self.extension = digits.map { String($0.map { "wW".contains($0) ? "," : $0 }) }

        guard let voice = try Self.url("Url", in: form, file),
            let attempt = AttemptID(String(voice.path.dropFirst(Self.callbacks.count + 1)))
        else { throw Refusal(400, 21205, "Url must end in \(Self.callbacks)/ATTEMPT") }
        let events = form.pairs.filter { $0.name == "StatusCallbackEvent" }
            .flatMap { $0.value.split(separator: " ").map(String.init) }
        guard events.allSatisfy(["initiated", "ringing", "answered", "completed"].contains) else {
            throw Refusal(400, 21626, "StatusCallbackEvent has an unknown event")
        }
        urls = CallPlayer.URLs(
            voice: voice,
            fallback: try Self.url("FallbackUrl", in: form, file),
            status: try Self.url("StatusCallback", in: form, file),
            events: events.isEmpty ? ["completed"] : events
        )
        (self.from, self.to, self.attempt, self.file) = (from, to, attempt.text, file)
    }

    /// Accepts only Twilio's routes at the cluster's nodes, so that the phone requests nothing else.
    private static func url(_ field: String, in form: Form, _ file: ClusterFile) throws(Refusal)
        -> CallURL?
    {
        guard let text = form.firstText(field)?.prefix(while: { $0 != "#" }) else { return nil }
        if text.utf8.allSatisfy({ (0x21...0x7e).contains($0) }),
            let node = file.nodes.first(where: { text.hasPrefix($0.public + callbacks) })
        {
            let url = CallURL(origin: node.public, target: "\(text.dropFirst(node.public.count))")
            let rest = url.path.dropFirst(callbacks.count)
            if rest.isEmpty || rest.first == "/" && Token.isValid(rest.dropFirst().utf8) {
                return url
            }
        }
        throw Refusal(
            400,
            field == "StatusCallback" ? 21609 : 21205,
            "\(field) must be under \(callbacks) at a node of the cluster file"
        )
    }

    var response: Response {
        .json(201) {
            $0.member("sid", id)
            $0.member("account_sid", file.phone?.account ?? "")
            $0.member("from", from)
            $0.member("to", to)
            $0.member("status", "queued")
            $0.member("direction", "outbound-api")
            $0.member("queue_time", "0")
        }
    }

    /// Rings, and returns when the call has ended.
    func play(
        _ caller: any Caller,
        over transport: CallTransport,
        options: CallPlayer.Options,
        backend: LocalBackend? = nil
    )
        throws(CommandFailure)
    {
        let callee = to + (self.extension.map { ", extension \($0)" } ?? "")
        transport.note(CallNote(kind: .rings, who: CallNote.phone, text: "\(from) calls \(callee)"))
        try player(over: transport, options: options, backend: backend).play(caller)
    }

    func player(over transport: CallTransport, options: CallPlayer.Options, backend: LocalBackend?)
        throws(CommandFailure) -> CallPlayer
    {
        CallPlayer(
            platform: TwiMLClient(twilio: try file.twilioSecret(), from: from, to: to),
            attempt: attempt,
            urlToken: "",
            call: id,
            transport: transport,
            options: options,
            urls: urls,
            backend: backend
        )
    }
}

extension Response {
    static func json(_ status: Int, _ members: (inout JSONText) -> Void) -> Response {
        var json = JSONText()
        json.beginObject()
        members(&json)
        json.endObject()
        return Response(status: status, contentType: "application/json", body: json.bytes)
    }
}
