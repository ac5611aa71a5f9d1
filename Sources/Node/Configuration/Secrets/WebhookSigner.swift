internal import Digest

/// Signs with each of an endpoint's secrets, as Standard Webhooks `v1`.
package struct WebhookSigner: Sendable {
    private static let prefix = "whsec_"

    private let keys: [HMACKey]

    init(keys: [[UInt8]]) { self.keys = keys.map { HMACKey(algorithm: .sha256, key: $0) } }

    /// The bytes of a secret; nil if it is malformed.
    static func key(of secret: String) -> [UInt8]? {
        guard secret.utf8.starts(with: prefix.utf8),
            let key = Base64.decode(Array(secret.utf8.dropFirst(prefix.utf8.count))[...]),
            (16...256).contains(key.count)
        else { return nil }
        return key
    }

    /// The value of `webhook-signature`.
    package func signature(id: String, seconds: UInt64, body: [UInt8]) -> String {
        let content = Array("\(id).\(seconds).".utf8) + body
        return keys.map { "v1,\(Base64.string($0.authenticate(content)))" }.joined(separator: " ")
    }
}

/// What the secrets file has for one endpoint.
package struct WebhookCredentials: Sendable {
    package let signer: WebhookSigner
    /// Added to every request, for a gateway in front of the receiver.
    package let headers: [(name: String, value: String)]
}
