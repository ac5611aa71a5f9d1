internal import Digest
package import HTTP

/// SignalWire's Compatibility API: Twilio's forms and XML, signed with the project's signing key.
package struct SignalWireProvider: Provider {
    package static let name = "signalwire"

    /// SignalWire waits 5 s by default, and documents only an absolute URL for a gather's action.
    package let traits = ProviderTraits(
        maxHoldSeconds: 3,
        authentication: .signedURL,
        needsAbsoluteURLs: true,
        hasFallbackURL: true,
        takesConnectionOverrides: true
    )
    private let sha1Keys: [SigningKey]
    private let sha256Keys: [SigningKey]

    package init(secrets: [Secret]) {
        sha1Keys = secrets.map { SigningKey(of: Self.name, .sha1, $0) }
        sha256Keys = secrets.map { SigningKey(of: Self.name, .sha256, $0) }
    }

    package func read(_ request: Request, in context: CallbackContext) throws(CallbackError)
        -> CallReport
    {
        let headers = request.headers
        let isOwn = headers.count("x-signalwire-signature") > 0
        let text = try headers.credential(isOwn ? "x-signalwire-signature" : "x-twilio-signature")
        guard let (form, tail) = try TwilioSignature.signedForm(of: request) else {
            try authenticateRawBody(request, sha1: text, at: context.origins)
            throw .unsupportedType(expected: "application/x-www-form-urlencoded")
        }
        guard let signature = Base64.decode(text) else { throw .unauthenticated(.malformedHeader) }
        for origin in context.origins {
            guard let signer = sha1Keys.signer(of: signature, at: [origin], tail: tail) else {
                continue
            }
            if request.method != .get { try TwilioSignature.checkBoundary(form) }
            var report = try TwilioRequest(request: request, form: form)
                .read(signer: signer)
            report.origin = origin
            return report
        }
        throw .unauthenticated(.signatureMismatch)
    }

    package func render(_ script: CallScript) -> Response {
        TwiML.response(script, isTemplate: true)
    }

    /// The scheme of SWML's JSON requests, checked so that a wrong key and a wrong kind of script get different errors.
    private func authenticateRawBody(
        _ request: Request,
        sha1: ArraySlice<UInt8>,
        at origins: [PublicOrigin]
    )
        throws(CallbackError)
    {
        let sha256 = request.headers.firstBytes("x-signalwire-sha256-signature")
        let tail = Array(request.target.utf8) + request.body
        guard let signature = Hex.decode(sha256 ?? sha1),
            (sha256 == nil ? sha1Keys : sha256Keys).signer(of: signature, at: origins, tail: tail)
                != nil
        else { throw .unauthenticated(.signatureMismatch) }
    }
}
