import HTTP
import Digest
import Providers

extension Secrets {
    /// Bytes that a token or a platform's secret may have.
    static let lengths = 16...512

    /// Reads a file of secrets; only its owner and its group may be able to read it.
    ///
    /// - Throws: all findings, each with file, line and field; none quotes a secret.
    package static func load(_ path: String) throws(ConfigurationError) -> Secrets {
        try Secrets(reading: ConfigurationFile(reading: path, isSecret: true))
    }

    package init(reading file: ConfigurationFile) throws(ConfigurationError) {
        let document = try ConfigurationDocument(file, isSecret: true)
        let fields = FieldReader(document, document.root, at: .root)
        var seen = SecretUses(document)

        clients = APIClient.all(in: fields, &seen)

        let key = fields.string("digest_key", problem: SecretText.keyProblem)
        digestKey = Secret(bytes: SecretText.keyBytes(key) ?? [])
        // Compared as it is spelt, like the others.
        if fields.has("digest_key") {
            seen.note(fields.text("digest_key"), at: .root.appending("digest_key"))
        }

        let seeds = fields.strings("signing_keys", problem: SecretText.keyProblem)
        for seed in seeds { seen.note(seed.text, at: seed.path) }
        signingKeys = seeds.compactMap { SecretText.keyBytes($0.text) }.map { Secret(bytes: $0) }

        let platforms = fields.object("providers")
        providers[TwilioProvider.name] = platforms.optionalObject(TwilioProvider.name).flatMap {
            TwilioProvider(reading: $0, &seen)
        }
        platforms.close()
        webhooks = Secrets.readWebhooks(fields.object("webhooks"), &seen)
        fields.close()
        try document.finish()
        fingerprints = Secrets.fingerprints(
            of: document.root,
            digestKey: digestKey,
            signingKeys: signingKeys
        )
    }
}

extension TwilioProvider {
    /// - Returns: `nil` after a report.
    fileprivate init?(reading fields: FieldReader, _ seen: inout SecretUses) {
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
            accountTokens[account, default: []] += seen.secrets(entry, "secrets", 1...2)
            entry.close()
        }
        let sharedKeys = keys.names.compactMap { TwilioSharedKey(reading: $0, in: keys, &seen) }
        let accounts = fields.strings("accounts", problem: accountProblem).map(\.text)
        fields.close()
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

/// Finds a secret that serves two purposes: who learns the one would have the other.
struct SecretUses {
    private let document: ConfigurationDocument
    private var places: [String: FieldPath] = [:]

    init(_ document: ConfigurationDocument) { self.document = document }

    mutating func note(_ secret: String, at path: FieldPath) {
        if let first = places[secret] {
            document.report(
                path,
                "must not be used twice; it is \(document.shown(first)) too, "
                    + "line \(document.line(of: first))"
            )
        } else if !secret.isEmpty {
            places[secret] = path
        }
    }

    /// A list of secrets, of which so many may be active at a time.
    mutating func secrets(
        _ fields: FieldReader,
        _ name: String,
        _ count: ClosedRange<Int>,
        isRequired: Bool = false
    ) -> [Secret] {
        let items = fields.strings(
            name,
            isRequired: isRequired || count.lowerBound > 0,
            problem: SecretText.problem
        )
        if let given = fields.count(of: name), !count.contains(given) {
            fields.report(
                name,
                "must be a list of \(count.lowerBound)…\(count.upperBound), has \(given)"
            )
        }
        for item in items { note(item.text, at: item.path) }
        return items.map { Secret($0.text) }
    }
}

private func accountProblem(_ text: String) -> String? {
    (1...64).contains(text.utf8.count) && text.utf8.allSatisfy { $0.isDigit || $0.isLetter }
        ? nil : SecretText.characterProblem(text) ?? "must be an account SID"
}
