internal import HTTP
internal import Verification

/// The query of Verdict's own URLs, which says where in its dialogue a call is.
enum StepQuery {
    /// The call's ID, for a platform that does not send it.
    static let call = "c"
    static let token = "t"
    /// For a held request to the fallback URL: the start of the hash of the URL that failed.
    static let failed = "failed"
    /// The caller has been silent too often, and the flow has an agent; call centres use `agent` themselves.
    static let agent = "verdict_agent"
    /// In the URLs that Verdict gives a carrier; it has a token of its own, and is no step.
    static let dial = "verdict_dial"
    /// The step's digits are a PIN, which even a node that does not know the attempt must not keep.
    ///
    /// Its value is `1`, or `not` and the fraud key.
    static let pin = "verdict_pin"
    /// What a held entry's digest does not tell: `#` ended it, the timeout did, and it is several fraud keys.
    ///
    /// The token leaves them out, so that older nodes accept it; whoever has the URL can report fraud anyway.
    static let pound = "verdict_pound"
    static let timeout = "verdict_timeout"
    static let fraudKeys = "verdict_fraud_keys"
    private static let names = [
        "step", "silent", "poll", "digest", "shape", "held", failed, call, agent, pin,
    ]

    /// Platforms differ in whether they escape `*` before they sign a URL.
    static func pinMark(fraudKey: String) -> String {
        fraudKey == "*" ? "notstar" : "not\(fraudKey)"
    }

    /// How a held entry ended.
    static func terminator(in query: Form) -> Terminator {
        if query.count(pound) > 0 { return .given }
        return query.count(timeout) > 0 ? .missing : .unknown
    }

    static func parse(_ request: Request) throws(CallbackError) -> Form {
        do throws(FormError) { return try Form(queryOf: request) } catch {
            throw .malformed(field: "query", detail: error.description)
        }
    }

    /// Whether a document of Verdict has led here, as opposed to a URL in the platform's settings.
    static func isHandedOut(_ query: Form) -> Bool { names.contains { query.count($0) > 0 } }

    static func isHandedOut(_ request: Request) -> Bool {
        (try? parse(request)).map(isHandedOut) ?? false
    }

    /// What the URL's token covers besides the attempt; a platform may reorder the query or add to it.
    static func signedText(_ query: Form) -> String {
        names.flatMap { name in
            (0..<query.count).filter { query.name($0).elementsEqual(name.utf8) }
                .map { "\(name)=\(PercentEncoding.encode(query.value($0)))" }
        }.joined(separator: "&")
    }
}
