private import Digest
package import HTTP
internal import Verification

/// Twilio Programmable Voice: voice URL, `<Gather>` action, `<Redirect>` target and status callbacks.
package struct TwilioProvider: Provider {
    package static let name = "twilio"
    /// Auth Tokens that are bound to no account, at most: a forged request costs an HMAC for each.
    package static let maxSecrets = SigningKey.limit

    /// Twilio allows 15 s for the whole exchange.
    package let traits = ProviderTraits(
        maxHoldSeconds: 10,
        authentication: .signedURL,
        hasFallbackURL: true,
        takesConnectionOverrides: true,
        alwaysNumbersEvents: true
    )

    let authTokens: [SigningKey]
    /// Auth Tokens that sign for one account only, by its SID.
    let accountTokens: [String: [SigningKey]]
    let sharedKeys: [SigningKey]
    /// Accounts whose callbacks are taken; empty: any that knows a secret.
    private let accounts: [String]

    package init(
        secrets: [Secret],
        accountTokens: [String: [Secret]] = [:],
        sharedKeys: [TwilioSharedKey] = [],
        accounts: [String] = []
    ) throws(ProviderConfigurationError) {
        let tokens = secrets + accountTokens.values.joined()
        guard !tokens.isEmpty || !sharedKeys.isEmpty else { throw .noSecret }
        guard secrets.count <= TwilioProvider.maxSecrets else {
            throw .tooManySecrets(limit: TwilioProvider.maxSecrets)
        }
        var keys: [SigningKey] = []
        for shared in sharedKeys {
            guard !shared.secret.isEmpty else { throw .emptySecret }
            guard !keys.contains(where: { $0.id == shared.id }) else {
                throw .duplicateKey(id: shared.id)
            }
            for algorithm in shared.algorithms {
                keys.append(SigningKey(of: Self.name, id: shared.id, algorithm, shared.secret))
            }
        }
        guard !tokens.contains(where: \.isEmpty) else { throw .emptySecret }
        func prepare(_ token: Secret) -> SigningKey {
            SigningKey(of: Self.name, .sha1, token)
        }
        authTokens = secrets.map(prepare)
        self.accountTokens = accountTokens.mapValues { $0.map(prepare) }
        self.sharedKeys = keys
        self.accounts = accounts.isEmpty ? [] : accounts + accountTokens.keys
    }

    package func read(_ request: Request, in context: CallbackContext) throws(CallbackError)
        -> CallReport
    {
        let signed = try authenticate(request, at: context.origins)
        guard let form = signed.form else {
            throw .unsupportedType(expected: "application/x-www-form-urlencoded")
        }
        if request.method != .get { try TwilioSignature.checkBoundary(form) }
        if !accounts.isEmpty {
            guard let account = try form.single("AccountSid"),
                accounts.contains(where: { $0.utf8.elementsEqual(account) })
            else { throw .unauthenticated(.accountNotAllowed) }
        }
        return try TwilioRequest(request: request, form: form).read(
            signer: signed.signer,
            marksTimeouts: true
        )
    }

    package func render(_ script: CallScript) -> Response { TwiML.response(script) }
}
