package import Digest
package import HTTP
import Text

/// A key that Twilio signs with in place of the Auth Token, named in a header.
package struct TwilioSharedKey: Sendable {
    package var id: String
    package var secret: Secret
    /// What this key may be used with.
    ///
    /// The header that names the algorithm is not signed, so the algorithm is the receiver's choice.
    package var algorithms: [HMACKey.Algorithm]

    package init(id: String, secret: Secret, algorithms: [HMACKey.Algorithm] = [.sha256]) {
        self.id = id
        self.secret = secret
        self.algorithms = algorithms
    }
}

extension TwilioProvider {
    /// Checks a request's signature over the configured origins and the request's own target.
    ///
    /// - Returns: the signed parameters (`nil` if the body is authentic but not a form), and the matching key's name.
    /// - Throws: `unauthenticated` with the reason; `malformed` if what is signed does not decode.
    package func authenticate(_ request: Request, at origins: [PublicOrigin]) throws(CallbackError)
        -> (form: Form?, signer: String)
    {
        let headers = request.headers
        guard let signature = Base64.decode(try headers.credential("x-twilio-signature")) else {
            throw .unauthenticated(.malformedHeader)
        }
        let sharedKeys = try namedSharedKeys(headers)
        let signed = try TwilioSignature.signedForm(of: request)
        let (form, tail) = (signed?.form, signed?.tail ?? Array(request.target.utf8))
        var keys = sharedKeys ?? authTokens
        if sharedKeys == nil, !accountTokens.isEmpty, let account = form?.first("AccountSid") {
            keys += accountTokens[String(asciiOnly: account)] ?? []
        }
        guard !keys.isEmpty else { throw .unauthenticated(.unknownKey) }
        guard let signer = keys.signer(of: signature, at: origins, tail: tail) else {
            throw .unauthenticated(.signatureMismatch)
        }
        if form == nil { try checkBodyHash(request) }
        return (form, signer)
    }

    /// The shared key that the settings header names; `nil` if an Auth Token has signed.
    private func namedSharedKeys(_ headers: Headers) throws(CallbackError) -> [SigningKey]? {
        guard let settings = headers.firstBytes("x-twilio-webhooks-signature-settings") else {
            return nil
        }
        guard headers.count("x-twilio-webhooks-signature-settings") == 1 else {
            throw .unauthenticated(.malformedHeader)
        }
        var id: Substring?
        var name: Substring?
        for part in String(asciiOnly: settings).split(separator: ",") {
            let pair = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard pair.count == 2 else { throw .unauthenticated(.malformedHeader) }
            let value = TwilioSignature.trimmed(pair[1])
            switch TwilioSignature.trimmed(pair[0]) {
            case "key" where id == nil: id = value
            case "algorithm" where name == nil: name = value
            default: throw .unauthenticated(.malformedHeader)
            }
        }
        guard let id, let name else { throw .unauthenticated(.malformedHeader) }
        let algorithm: HMACKey.Algorithm
        switch name.uppercased() {
        case "HMAC_SHA1": algorithm = .sha1
        case "HMAC_SHA256": algorithm = .sha256
        default: throw .unauthenticated(.unsupportedAlgorithm)
        }
        let named = sharedKeys.filter { $0.id.map { $0 == id } ?? false }
        guard !named.isEmpty else { throw .unauthenticated(.unknownKey) }
        let fitting = named.filter { $0.key.algorithm == algorithm }
        guard !fitting.isEmpty else { throw .unauthenticated(.unsupportedAlgorithm) }
        return fitting
    }

    /// A body that is no form is covered by its hash in the signed URL.
    private func checkBodyHash(_ request: Request) throws(CallbackError) {
        let query = try StepQuery.parse(request)
        guard query.count("bodySHA256") == 1, let claimed = query.first("bodySHA256") else {
            throw .unauthenticated(.bodyNotCovered)
        }
        guard constantTimeEqual(Array(claimed), Hex.encode(SHA256.hash(of: request.body))) else {
            throw .unauthenticated(.bodyHashMismatch)
        }
    }
}

/// Twilio's request signature.
package enum TwilioSignature {
    /// The value of `X-Twilio-Signature` for a form posted to a URL; for tests and load.
    package static func sign(
        url: String,
        form: [(String, String)],
        authToken: String
    ) -> String {
        sign(url: url, form: form, key: HMACKey(algorithm: .sha1, key: Array(authToken.utf8)))
    }

    /// The same with a key that is used again and again.
    package static func sign(url: String, form: [(String, String)], key: HMACKey) -> String {
        var text = Array(url.utf8)
        Form(pairs: form).appendSorted(to: &text)
        return Base64.string(key.authenticate(text))
    }

    /// A request's form, and what is signed after the origin; `nil` if the body is no form.
    static func signedForm(of request: Request) throws(CallbackError) -> (
        form: Form, tail: [UInt8]
    )? {
        var tail: [UInt8] = []
        tail.reserveCapacity(request.target.utf8.count + request.body.count)
        tail.append(utf8: request.target)
        guard request.method != .get else {
            guard request.body.isEmpty else { throw .unauthenticated(.bodyNotCovered) }
            return (try StepQuery.parse(request), tail)
        }
        guard
            request.body.isEmpty
                || request.headers.hasMediaType("application/x-www-form-urlencoded")
        else { return nil }
        let form = try Form(posted: request)
        form.appendSorted(to: &tail)
        return (form, tail)
    }

    /// Refuses a form whose first signed field is none of Twilio's own.
    ///
    /// Nothing separates the URL from the fields in what is signed, so a request for the attempt
    /// `va_12` could be replayed as one for `va_1` with a field named `2` in front. The fields are
    /// signed in order of their names, and all callbacks have one of these as the first.
    static func checkBoundary(_ form: Form) throws(CallbackError) {
        guard let first = form.firstSortedIndex else { return }
        switch String(asciiOnly: form.name(first)) {
        case "AccountSid": return
        case "AddOns", "AnsweredBy", "ApiVersion", "CallDuration", "CallSid":
            guard form.count("AccountSid") == 0 else { break }
            return
        default: break
        }
        throw .malformed(field: "body", detail: "an unknown field before the first of the callback")
    }

    static func trimmed(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " || $0 == "\t" }
        while let last = text.last, last == " " || last == "\t" { text.removeLast() }
        return text
    }
}
