import FoundationEssentials
import HTTP

/// One of the callbacks of a call; in a form its values need no escaping but that of `&`.
struct TwilioCallback {
    var query = ""
    var form: [(String, String)]

    private static func call(_ number: Int, _ more: [(String, String)]) -> [(String, String)] {
        let digits = String(number)
        let call = "CA" + String(repeating: "0", count: 32 - digits.count) + digits
        return [("AccountSid", "AC" + String(repeating: "0", count: 32)), ("CallSid", call)] + more
    }

    /// The call is answered and asks what to do.
    static func voice(call: Int = 1) -> TwilioCallback {
        TwilioCallback(form: TwilioCallback.call(call, [("CallStatus", "in-progress")]))
    }
    /// Digits keyed in at a step of the conversation.
    static func gathered(_ digits: String, step: Int = 1, call: Int = 1) -> TwilioCallback {
        TwilioCallback(
            query: "?step=\(step)",
            form: TwilioCallback.call(call, [("CallStatus", "in-progress"), ("Digits", digits)])
        )
    }
    /// The call asks again whether there is something to do.
    static func polled(_ number: Int, call: Int = 1) -> TwilioCallback {
        TwilioCallback(
            query: "?poll=\(number)",
            form: TwilioCallback.call(call, [("CallStatus", "in-progress")])
        )
    }
    /// The call asks for the URL that a document named; digits are sent only once.
    static func redirected(to query: String, call: Int = 1) -> TwilioCallback {
        TwilioCallback(
            query: query,
            form: TwilioCallback.call(call, [("CallStatus", "in-progress")])
        )
    }
    /// The call has ended, as the platform tells beside it.
    static func completed(call: Int = 1) -> TwilioCallback {
        TwilioCallback(
            form: TwilioCallback.call(
                call,
                [
                    ("CallStatus", "completed"), ("CallbackSource", "call-progress-events"),
                    ("SequenceNumber", "2"),
                ]
            )
        )
    }
}

enum Wire {
    static func request(
        _ method: String,
        _ target: String,
        token: String?,
        headers: [(String, String)] = [],
        body: String? = nil
    ) -> String {
        var text = "\(method) \(target) HTTP/1.1\r\nHost: node\r\n"
        if let token { text += "Authorization: Bearer \(token)\r\n" }
        if body != nil, !headers.contains(where: { $0.0 == "Content-Type" }) {
            text += "Content-Type: application/json\r\n"
        }
        for (name, value) in headers { text += "\(name): \(value)\r\n" }
        if let body { text += "Content-Length: \(body.utf8.count)\r\n" }
        return text + "\r\n" + (body ?? "")
    }
}

extension Response {
    var text: String { String(decoding: body, as: UTF8.self) }
    /// Where a document sends its call.
    var redirect: String? {
        guard let start = text.firstRange(of: #"<Redirect method="POST">"#),
            let end = text.firstRange(of: "</Redirect>")
        else { return nil }
        return text[start.upperBound..<end.lowerBound].split(separator: "&amp;")
            .joined(separator: "&")
    }
    var disposition: String? { headers.first("verdict-disposition") }
    /// The call is told to hold on and ask again: status 200, though nothing is decided.
    var isHold: Bool { headers.first("verdict-pending") == "hold" }
    var problem: ProblemDocument? {
        guard contentType == "application/problem+json" else { return nil }
        return try? JSONDecoder().decode(ProblemDocument.self, from: Data(body))
    }
}

extension String {
    /// With the first occurrence of a text replaced.
    func replacingFirst(_ old: String, with new: String) -> String {
        guard let range = firstRange(of: old) else { return self }
        return replacingCharacters(in: range, with: new)
    }
    private func replacingCharacters(in range: Range<Index>, with new: String) -> String {
        self[..<range.lowerBound] + new + self[range.upperBound...]
    }
}
