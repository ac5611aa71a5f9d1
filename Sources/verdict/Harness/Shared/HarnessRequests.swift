import Digest

/// The bytes of a run's requests.
struct HarnessRequests {
    private let hosts: [String]
    private let origins: [String]
    private let tokens: (ingest: String, read: String, operate: String)
    private let key: HMACKey
    private static let account = "AC" + String(repeating: "0", count: 32)

    init(_ file: ClusterFile) throws(CommandFailure) {
        hosts = file.nodes.map(\.host)
        origins = file.nodes.map(\.public)
        tokens = try (file.tokens.ingest, file.tokens.read, file.tokens.operate)
        key = HMACKey(algorithm: .sha1, key: Array(try file.twilioSecret().utf8))
    }

    func get(_ target: String, node: Int) -> [UInt8] {
        let text = "GET \(target) HTTP/1.1\r\nHost: \(hosts[node])\r\n"
        return Array((text + "Authorization: Bearer \(tokens.read)\r\n\r\n").utf8)
    }

    /// Asks the leader at index `node` to transfer leadership to the node numbered `target`.
    func transfer(to target: Int, node: Int) -> [UInt8] {
        ownForm("POST", "/v1/cluster/leader", node, "{\"node\":\(target)}", token: tokens.operate)
    }

    func ownForm(
        _ method: String,
        _ path: String,
        _ node: Int,
        _ body: String,
        key: String? = nil,
        token: String? = nil
    ) -> [UInt8] {
        var text = "\(method) \(path) HTTP/1.1\r\nHost: \(hosts[node])\r\n"
        text +=
            "Authorization: Bearer \(token ?? tokens.ingest)\r\nContent-Type: application/json\r\n"
        if let key { text += "Idempotency-Key: \"\(key)\"\r\n" }
        text += "Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
        return Array(text.utf8)
    }

    /// Opens an attempt that nobody decides.
    func open(_ attempt: String, node: Int) -> [UInt8] {
        ownForm("PUT", "/v1/attempts/\(attempt)", node, #"{"flow":"login","expires_in":86400}"#)
    }

    /// Twilio says that a call has ended, which any 2xx answers.
    func ended(_ call: String, of attempt: String, node: Int) -> [UInt8] {
        let form = [
            ("AccountSid", HarnessRequests.account), ("CallSid", call),
            ("CallStatus", "completed"), ("CallbackSource", "call-progress-events"),
            ("SequenceNumber", "3"),
        ]
        return signed("/v1/callbacks/twilio/\(attempt)", form, node)
    }

    /// `form` is in the order of its names.
    private func signed(_ path: String, _ form: [(String, String)], _ node: Int) -> [UInt8] {
        let signed = origins[node] + path + form.map { $0.0 + $0.1 }.joined()
        let signature = Base64.string(key.authenticate(Array(signed.utf8)))
        let body = form.map { "\($0.0)=\($0.1)" }.joined(separator: "&")
        return Array(
            ("POST \(path) HTTP/1.1\r\nHost: \(hosts[node])\r\n"
                + "Content-Type: application/x-www-form-urlencoded\r\n"
                + "X-Twilio-Signature: \(signature)\r\n"
                + "Content-Length: \(body.utf8.count)\r\n\r\n\(body)").utf8
        )
    }
}
