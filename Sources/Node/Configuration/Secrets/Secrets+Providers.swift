import Digest
import HTTP
import Providers
import Verification

extension Secrets {
    /// Reads the platforms that have an entry; the others' callbacks are refused.
    mutating func readProviders(_ all: FieldReader, _ seen: inout SecretUses) {
        func read<Platform: Provider>(_ make: (FieldReader, inout PlatformAccess) -> Platform?) {
            guard let fields = all.optionalObject(Platform.name) else { return }
            var access = PlatformAccess(reading: fields)
            let provider = make(fields, &access)
            (providers[Platform.name], platformAccess[Platform.name]) = (provider, access)
            fields.close()
        }
        let count = 1...TwilioProvider.maxSecrets
        var hasEmptyList = false
        read { fields, access in
            hasEmptyList = fields.count(of: "accounts") == 0
            return TwilioProvider(reading: fields, &seen, &access)
        }
        hasEmptyAccountList = hasEmptyList
        read { fields, _ in SignalWireProvider(secrets: seen.secrets(fields, "secrets", count)) }
        read { fields, _ in PlivoProvider(secrets: seen.secrets(fields, "secrets", count)) }
        read { fields, _ in JambonzProvider(secrets: seen.secrets(fields, "secrets", count)) }
        read { fields, _ in AsteriskProvider(secrets: seen.secrets(fields, "secrets", count)) }
        read { fields, access in
            let secrets = seen.accounts(fields, named: "api_key", secrets: "secrets", &access) {
                VonageProvider.signer(of: $1)
            }
            return VonageProvider(secrets: secrets)
        }
        read { fields, access in
            let passwords = seen.accounts(fields, named: "username", secrets: "passwords", &access)
            {
                user,
                _ in BandwidthProvider.signer(ofUser: user)
            }
            return BandwidthProvider(passwords: passwords)
        }
        read { fields, _ in
            let keys = fields.strings(
                "public_keys",
                isRequired: true,
                problem: SecretText.ed25519KeyProblem
            )
            if let given = fields.count(of: "public_keys"), !count.contains(given) {
                fields.report(
                    "public_keys",
                    "must be a list of 1…\(count.upperBound), has \(given)"
                )
            }
            return TelnyxProvider(
                publicKeys: keys.compactMap {
                    SecretText.keyBytes($0.text).flatMap(Ed25519.PublicKey.init)
                }
            )
        }
        read { fields, _ in fields.flag("enabled", default: true) ? VoiceXMLProvider() : nil }
        all.close()
    }

    /// Findings that do not keep a node from starting, as `FIELD: PROBLEM`.
    package func providerWarnings(flows configured: [String]) -> [String] {
        let unknown = platformAccess.values.flatMap(\.lists).flatMap {
            $0.flows.warnings(at: $0.field, configured: configured)
        }
        let empty =
            "providers.twilio.accounts: is empty, so it admits every account; name yours, or remove the list"
        return unknown.sorted() + (hasEmptyAccountList ? [empty] : [])
    }
}

extension SecretUses {
    /// Reads the list `accounts`, each entry with a name and room for one rotation.
    fileprivate mutating func accounts(
        _ fields: FieldReader,
        named name: String,
        secrets list: String,
        _ access: inout PlatformAccess,
        signer: (_ account: String, Secret) -> String
    ) -> [String: [Secret]] {
        let items = fields.list("accounts", isRequired: true)
        if let given = fields.count(of: "accounts"),
            !(1...TwilioProvider.maxSecrets).contains(given)
        {
            fields.report(
                "accounts",
                "must be a list of 1…\(TwilioProvider.maxSecrets), has \(given)"
            )
        }
        var accounts: [String: [Secret]] = [:]
        for item in items {
            let entry = FieldReader(fields.document, item.node, at: item.path)
            let account = entry.string(name) {
                SecretText.characterProblem($0)
                    ?? ((1...128).contains($0.utf8.count) && !$0.contains(":")
                        ? nil : "must be 1…128 characters without a colon")
            }
            let own = secrets(entry, list, 1...2)
            accounts[account, default: []] += own
            access.add(account: account, signers: own.map { signer(account, $0) }, reading: entry)
            entry.close()
        }
        return accounts
    }
}

extension TwilioProvider {
    /// - Returns: `nil` after a report.
    fileprivate init?(
        reading fields: FieldReader,
        _ seen: inout SecretUses,
        _ access: inout PlatformAccess
    ) {
        let keys = fields.object("shared_keys")
        let bound = fields.list("account_tokens")
        let secrets = seen.secrets(
            fields,
            "secrets",
            (keys.names.isEmpty && bound.isEmpty ? 1 : 0)...TwilioProvider.maxSecrets
        )
        var accountTokens: [String: [Secret]] = [:]
        for item in bound {
            let entry = FieldReader(fields.document, item.node, at: item.path)
            let account = entry.string("account", problem: accountProblem)
            // Only a label: a request does not say which region has signed it.
            _ = entry.string("region", default: "")
            let own = seen.secrets(entry, "secrets", 1...2)
            accountTokens[account, default: []] += own
            access.add(account: account, signers: own.map(Self.signer), reading: entry)
            entry.close()
        }
        let sharedKeys = keys.names.compactMap { TwilioSharedKey(reading: $0, in: keys, &seen) }
        let accounts = fields.strings("accounts", problem: accountProblem).map(\.text)
        do throws(ProviderConfigurationError) {
            try self.init(
                secrets: secrets,
                accountTokens: accountTokens,
                sharedKeys: sharedKeys,
                accounts: accounts
            )
        } catch {
            // Whatever it is, it follows from something above, unless the rules have parted.
            if !fields.document.hasFindings { fields.document.report(fields.path, "has \(error)") }
            return nil
        }
    }
}

extension TwilioSharedKey {
    /// Reads a secret, or an object with the secret and its algorithm.
    ///
    /// - Returns: `nil` after a report.
    fileprivate init?(reading id: String, in keys: FieldReader, _ seen: inout SecretUses) {
        var (fields, name, algorithm) = (keys, id, HMACKey.Algorithm.sha256)
        if keys.isObject(id) {
            (fields, name) = (keys.object(id), "secret")
            algorithm = fields.choice(
                "algorithm",
                ["HMAC_SHA1": .sha1, "HMAC_SHA256": .sha256],
                default: algorithm
            )
        }
        let text = fields.string(name, problem: SecretText.problem)
        if fields !== keys { fields.close() }
        // No request could name such a key.
        if SecretText.isPlaceholder(id) { keys.report(id, SecretText.unexpanded) }
        guard !text.isEmpty else { return nil }
        seen.note(text, at: fields.path.appending(name))
        self.init(id: id, secret: Secret(text), algorithms: [algorithm])
    }
}

private func accountProblem(_ text: String) -> String? {
    (1...64).contains(text.utf8.count) && text.utf8.allSatisfy { $0.isDigit || $0.isLetter }
        ? nil : SecretText.characterProblem(text) ?? "must be an account SID"
}
