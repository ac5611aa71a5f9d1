import HTTP
import Providers

extension Secrets {
    /// Bytes that a token or a platform's secret may have.
    static let lengths = 16...512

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

        let seeds = fields.strings("signing_keys", problem: SecretText.ed25519KeyProblem)
        for seed in seeds { seen.note(seed.text, at: seed.path) }
        signingKeys = seeds.compactMap { SecretText.keyBytes($0.text) }.map { Secret(bytes: $0) }

        evidence = EvidenceSeeds(fields.object("evidence"), &seen)
        carrierEntries = Secrets.readCarriers(fields.object("carriers"), seen)
        readProviders(fields.object("providers"), &seen)
        webhooks = Secrets.readWebhooks(fields.object("webhooks"), &seen)
        checkers = Secrets.readWebhooks(fields.object("checkers"), &seen)
        fields.close()
        try document.finish()
        fingerprints = Secrets.fingerprints(
            of: document.root,
            digestKey: digestKey,
            signingKeys: signingKeys
        )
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
