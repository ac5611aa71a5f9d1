import HTTP
import Testing

/// One call as Twilio plays it: it requests the URLs of the last document.
final class Phone {
    static let verifiedTarget = "https://bank.example/ivr/ok"

    private let cluster: any TestCluster
    private let attempt: String
    private let call: String
    /// The node that the call talks to.
    var node: Int
    /// The origin that requests are signed for; by default that node's own.
    var origin: String?
    var document = Response(status: 0)

    /// Without an attempt, it requests the fixed URL.
    init(_ cluster: any TestCluster, _ attempt: String, call: String = "CA1", at node: Int = 1) {
        self.cluster = cluster
        self.attempt = attempt
        self.call = call
        self.node = node
    }

    /// Sends a request without waiting for its response; a field that is `nil` is left out.
    func send(_ query: String = "", _ fields: [String: String?] = [:]) throws -> any TestConnection
    {
        let connection = try cluster.connect(node)
        try connection.send(request(query, fields))
        return connection
    }

    func request(_ query: String, _ fields: [String: String?]) throws -> String {
        let standard: [String: String?] = [
            "AccountSid": "AC1", "CallSid": call, "CallStatus": "in-progress",
        ]
        let form = standard.merging(fields) { $1 }.compactMapValues(\.self).sorted {
            $0.key < $1.key
        }
        let callback = TwilioCallback(query: query, form: form.map { ($0.key, $0.value) })
        return try cluster.request(callback, of: attempt, at: node, origin: origin)
    }

    @discardableResult
    func post(_ query: String = "", _ fields: [String: String?] = [:]) throws -> Response {
        document = try #require(try send(query, fields).receive().response)
        return document
    }

    /// Keys digits into the last document's gather; `meanwhile` runs before the response is read.
    @discardableResult
    func press(_ digits: String, meanwhile: () throws -> Void = {}) throws -> Response {
        let action = try #require(
            document.text.firstMatch(of: /action="([^"]*)"/),
            "\(document.text)"
        )
        let sent = try send(Phone.query(of: String(action.1)), ["Digits": digits])
        try meanwhile()
        document = try sent.answer()
        return document
    }

    /// Follows the last document's redirect, to another node if it says so.
    @discardableResult
    func follow() throws -> Response {
        let url = try #require(document.redirect, "\(document.text)")
        if let other = cluster.document.nodes.first(where: { url.hasPrefix($0.public + "/") }) {
            node = other.node
        }
        return try post(Phone.query(of: url))
    }

    @discardableResult
    func hangUp() throws -> Response {
        try post(
            "",
            [
                "CallStatus": "completed", "CallbackSource": "call-progress-events",
                "SequenceNumber": "3",
            ]
        )
    }

    static func query(of url: String) -> String {
        String(url.drop { $0 != "?" }.prefix { $0 != "#" }).replacing("&amp;", with: "&")
    }
}

extension Response {
    var passes: Bool { redirect == Phone.verifiedTarget }
    var isAlreadyHandled: Bool {
        text
            == #"<Response><Say language="en-US">This request has already been dealt with. Goodbye.</Say><Hangup/></Response>"#
    }
    var isTurnedAway: Bool {
        text
            == #"<Response><Say language="en-US">This call could not be verified. Goodbye.</Say><Hangup/></Response>"#
    }
}
