internal import HTTP
internal import Verification

extension Request {
    /// A create-call request with a form; fields without a value are left out.
    init(post target: String, authorization: String, form: [(String, String?)]) {
        let pairs = form.compactMap { name, value in
            value.map { "\(name)=\(PercentEncoding.encode($0.utf8))" }
        }
        let body = Array(pairs.joined(separator: "&").utf8)
        self.init(target, authorization, type: "application/x-www-form-urlencoded", body)
    }

    /// A create-call request with a JSON object.
    init(post target: String, authorization: String, members: (inout JSONText) -> Void) {
        var json = JSONText()
        json.beginObject()
        members(&json)
        json.endObject()
        self.init(target, authorization, type: "application/json", json.bytes)
    }

    private init(_ target: String, _ authorization: String, type: String, _ body: [UInt8]) {
        let headers = Headers([
            ("Authorization", authorization), ("Content-Type", type),
            ("Accept", "application/json"),
        ])
        self.init(method: .post, target: target, headers: headers, body: body)
    }
}

extension CarrierResult {
    /// Classifies a response by its status, and by the vendor's error code if the status is ambiguous.
    ///
    /// `callField` names the ID that callbacks will have. `accountCodes` are errors that any destination would get.
    init(
        _ response: Response,
        callField: String?,
        accountCodes: Set<UInt64> = [],
        code: (JSONFields) throws -> ArraySlice<UInt8>? = { _ in nil }
    ) {
        let body = JSONFields(try? JSONParser.parse(response.body, as: .json).value)
        let status = "status \(response.status)"
        if (200..<300).contains(response.status) {
            guard let body else {
                self.init(.unknown, detail: "\(status), malformed body")
                return
            }
            let call = callField.flatMap { try? CallReport.call(body.bytes($0), field: $0) }
            self.init(.placed(call: call))
            return
        }
        // Six digits cannot be a phone number.
        let code = (try? body.flatMap(code)).flatMap { UInt64(decimal: $0, maxDigits: 6) }
        let kind: Kind =
            switch response.status {
            case 401, 402, 404, 405, 407, 413, 415, 429, 480: .declined
            // In doubt it is the destination: another carrier must not bypass a fraud block.
            case 400, 403, 422, 451: code.map(accountCodes.contains) == true ? .declined : .blocked
            default: .unknown
            }
        self.init(kind, detail: status + (code.map { ", code \($0)" } ?? ""))
    }
}
