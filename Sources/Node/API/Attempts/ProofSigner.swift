import Configuration
internal import Digest
internal import HTTP
package import Providers
package import Verification

/// Signs the proofs of redirects, as JWTs with Ed25519 (RFC 8037).
///
/// Ed25519 signatures are deterministic and the attempt names its key, so every node and every retry gives the same token.
package struct ProofSigner {
    private struct Key {
        var id: String
        var key: Ed25519.PrivateKey
        var publicText: String
        /// The first part of its tokens.
        var header: String
    }

    private let issuer: String
    private let keys: [Key]

    package init(issuer: String, seeds: [Secret]) {
        self.issuer = issuer
        keys = seeds.compactMap { Ed25519.PrivateKey(seed: $0.bytes) }.map { key in
            let x = Base64.urlString(key.publicKey.bytes)
            // The key's thumbprint (RFC 7638).
            let canonical = #"{"crv":"Ed25519","kty":"OKP","x":"\#(x)"}"#
            let id = Base64.urlString(SHA256.hash(of: Array(canonical.utf8)))
            let header = #"{"alg":"EdDSA","typ":"JWT","kid":"\#(id)"}"#
            return Key(
                id: id,
                key: key,
                publicText: x,
                header: Base64.urlString(Array(header.utf8))
            )
        }
    }

    /// The ID of the key for new attempts; `nil` if there is none.
    package var currentKey: String? { keys.first?.id }

    /// The public keys as a JWK Set.
    package var keySet: [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.key("keys")
        json.beginArray()
        for key in keys {
            json.beginObject()
            json.member("kty", "OKP")
            json.member("crv", "Ed25519")
            json.member("use", "sig")
            json.member("alg", "EdDSA")
            json.member("kid", key.id)
            json.member("x", key.publicText)
            json.endObject()
        }
        json.endArray()
        json.endObject()
        return json.bytes
    }

    /// Adds the proof that an answer calls for to its redirect.
    ///
    /// - Returns: the token; `nil` if the answer needs none.
    /// - Throws: `Problem` if this node has no key. A redirect never leaves without its proof.
    package func sign(_ answer: inout Answer, _ calendar: ClusterCalendar) throws(Problem)
        -> String?
    {
        guard let proof = answer.proof.map({ calendar.dated($0) }),
            case .redirect(let url) = answer.next
        else { return nil }
        // The attempt's key may have been retired.
        guard let key = keys.first(where: { $0.id == proof.key }) ?? keys.first else {
            throw .noSigningKey
        }
        var claims = JSONText()
        claims.beginObject()
        claims.member("iss", issuer)
        claims.member("aud", WebOrigin.split(url)?.0.description ?? url)
        claims.member("attempt", answer.attempt.text)
        if let call = proof.call { claims.member("call", call) }
        claims.member("state", answer.state.name)
        if answer.isFraud { claims.member("reason", DigitsCheck.fraud.name) }
        if let flow = proof.flow { claims.member("flow", flow) }
        if let binding = proof.binding { claims.member("binding", binding.text) }
        claims.member("iat", proof.issuedAt.milliseconds / 1000)
        claims.member("exp", proof.expiresAt.milliseconds / 1000)
        claims.endObject()
        let signed = key.header + "." + Base64.urlString(claims.bytes)
        let token = signed + "." + Base64.urlString(key.key.sign(Array(signed.utf8)))
        let target = Substring(url.utf8.prefix { $0 != UInt8(ascii: "#") })
        let separator = target.utf8.contains(UInt8(ascii: "?")) ? "&" : "?"
        answer.next = .redirect(
            url: "\(target)\(separator)verdict_proof=\(token)\(url[target.endIndex...])"
        )
        return token
    }
}
