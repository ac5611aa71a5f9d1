private import Digest
package import HTTP
package import Verification

/// Twilio Programmable Voice: voice URL, `<Gather>` action, `<Redirect>` target and status callbacks.
package struct TwilioProvider: Provider {
    package static let name = "twilio"
    /// Auth Tokens that are bound to no account, at most: a forged request costs an HMAC for each.
    package static let maxSecrets = 16

    /// Twilio allows 15 s for the whole exchange.
    package var maxHold: Duration { .seconds(10) }

    let authTokens: [TwilioKey]
    /// Auth Tokens that sign for one account only, by its SID.
    let accountTokens: [String: [TwilioKey]]
    let sharedKeys: [TwilioKey]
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
        var keys: [TwilioKey] = []
        for shared in sharedKeys {
            guard !shared.secret.isEmpty else { throw .emptySecret }
            guard !keys.contains(where: { $0.id == shared.id }) else {
                throw .duplicateKey(id: shared.id)
            }
            for algorithm in shared.algorithms {
                keys.append(TwilioKey(id: shared.id, algorithm: algorithm, secret: shared.secret))
            }
        }
        guard !tokens.contains(where: \.isEmpty) else { throw .emptySecret }
        func prepare(_ token: Secret) -> TwilioKey {
            TwilioKey(id: nil, algorithm: .sha1, secret: token)
        }
        authTokens = secrets.map(prepare)
        self.accountTokens = accountTokens.mapValues { $0.map(prepare) }
        self.sharedKeys = keys
        self.accounts = accounts.isEmpty ? [] : accounts + accountTokens.keys
    }

    /// Authenticates a request and says what it reports, by the rules of a level.
    package func receive(
        _ request: Request,
        at origins: [PublicOrigin],
        level: FeatureLevel = .newest,
        attempt: AttemptID? = nil
    ) throws(CallbackError) -> NormalizedCallback {
        let signed = try authenticate(request, at: origins)
        guard let form = signed.form else {
            throw .unsupportedType(expected: "application/x-www-form-urlencoded")
        }
        if request.method != .get { try TwilioProvider.checkBoundary(form) }
        if !accounts.isEmpty {
            guard let account = try TwilioProvider.single(form, "AccountSid"),
                accounts.contains(where: { $0.utf8.elementsEqual(account) })
            else { throw .unauthenticated(.accountNotAllowed) }
        }
        var callback = try TwilioRequest(request, form: form, level: level, attempt: attempt).read()
        callback.signer = signed.signer
        return callback
    }

    /// Refuses a form whose first signed field is none of Twilio's own.
    ///
    /// Nothing separates the URL from the fields in what is signed, so a request for the attempt
    /// `va_12` could be replayed as one for `va_1` with a field named `2` in front. The fields are
    /// signed in order of their names, and all callbacks have one of these as the first.
    private static func checkBoundary(_ form: Form) throws(CallbackError) {
        guard let first = form.sortedDistinctIndices().first else { return }
        switch String(asciiOnly: form.name(first)) {
        case "AccountSid": return
        case "AddOns", "AnsweredBy", "ApiVersion", "CallDuration", "CallSid":
            guard form.count("AccountSid") == 0 else { break }
            return
        default: break
        }
        throw .malformed(field: "body", detail: "an unknown field before the first of the callback")
    }

    /// The value of a name that may come once; two would let two readers see two callbacks.
    static func single(_ form: Form, _ name: String) throws(CallbackError) -> ArraySlice<UInt8>? {
        guard form.count(name) <= 1 else {
            throw .malformed(field: name, detail: "given more than once")
        }
        return form.first(name)
    }
}
