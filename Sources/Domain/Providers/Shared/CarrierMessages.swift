internal import Digest
internal import HTTP
internal import Verification

extension Request {
    private static let usualFormBytes = 768

    /// A request with a form; fields without a value are left out.
    init(post target: String, authorization: String, form: [(String, String?)]) {
        var body: [UInt8] = []
        body.reserveCapacity(Self.usualFormBytes)
        for case (let name, let value?) in form {
            if !body.isEmpty { body.append(UInt8(ascii: "&")) }
            body.append(utf8: name)
            body.append(UInt8(ascii: "="))
            PercentEncoding.append(value.utf8.span, to: &body)
        }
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
    /// Classifies a response; `callField` names the ID that callbacks will have.
    init(_ response: Response, callField: String?, errors: CarrierErrors = CarrierErrors()) {
        let body = JSONFields(try? JSONParser.parse(response.body, as: .json).value)
        if !(200..<300).contains(response.status) {
            self = errors.result(status: response.status, body: body)
        } else if let body {
            let call = callField.flatMap { try? CallReport.call(body.bytes($0), field: $0) }
            self.init(.placed(call: call))
        } else {
            self.init(.unknown, detail: "status \(response.status), malformed body")
        }
    }
}
