/// What the secrets file has for one endpoint.
package struct WebhookCredentials: Sendable {
    package let signer: WebhookSigner
    /// Added to every request, for a gateway in front of the receiver.
    package let headers: [(name: String, value: String)]
}
