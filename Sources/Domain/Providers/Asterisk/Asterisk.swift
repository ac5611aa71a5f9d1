internal import Digest
package import HTTP

/// Asterisk through `verdict agi`, which posts Twilio's forms with Twilio's signature and runs TwiML.
package struct AsteriskProvider: Provider {
    package static let name = "asterisk"
    /// Short, because the caller hears nothing while `verdict agi` waits for a node that may be dead.
    package static let maxHoldSeconds: UInt8 = 3
    /// Marks each document of an attempt with variables, such as an amount, which the PBX's voice must say rightly.
    static let variablesHeader = "Verdict-Variables"

    /// `verdict agi` takes any server error to another node, so it needs no URL to fall back on.
    package let traits = ProviderTraits(
        maxHoldSeconds: maxHoldSeconds,
        authentication: .signedURL,
        hasFallbackURL: true,
        alwaysNumbersEvents: true
    )
    private let keys: [SigningKey]

    package init(secrets: [Secret]) { keys = secrets.map { SigningKey(of: Self.name, .sha1, $0) } }

    package func read(_ request: Request, in context: CallbackContext) throws(CallbackError)
        -> CallReport
    {
        guard let signature = Base64.decode(try request.headers.credential("x-twilio-signature"))
        else { throw .unauthenticated(.malformedHeader) }
        guard let (form, tail) = try TwilioSignature.signedForm(of: request) else {
            throw .unauthenticated(.bodyNotCovered)
        }
        guard let signer = keys.signer(of: signature, at: context.origins, tail: tail) else {
            throw .unauthenticated(.signatureMismatch)
        }
        if request.method != .get { try TwilioSignature.checkBoundary(form) }
        return try TwilioRequest(request: request, form: form)
            .read(signer: signer, marksTimeouts: true)
    }

    /// Recordings are spoken from their text, so that the PBX fetches no URL.
    package func render(_ script: CallScript) -> Response {
        TwiML.response(script, playsRecordings: false)
    }
}

/// The channel variables through which the carrier, the dialplan and `verdict agi` talk to each other.
package enum AsteriskVariable {
    package static let attempt = "VERDICT_ATTEMPT"
    /// The query that names the dial of a placed call.
    package static let dial = "VERDICT_DIAL"
    /// What a placed call keys before its first request, as `SendDTMF` takes it.
    package static let `extension` = "VERDICT_EXTENSION"
    package static let target = "VERDICT_TARGET"
    /// The target as it is configured, without a proof.
    package static let plainTarget = "VERDICT_PLAIN_TARGET"
    package static let error = "VERDICT_ERROR"
}
