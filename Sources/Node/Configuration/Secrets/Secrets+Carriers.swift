import Digest
import HTTP
import Providers
package import Verification

/// An entry of `carriers` in the secrets file; only the configuration says which members it needs.
struct CarrierEntry: Sendable {
    var credentials = CarrierCredentials()
    let members: [String]
    let line: Int

    /// `seen` is only compared with: a platform's secret may serve its callbacks and several carriers.
    init(reading fields: FieldReader, _ seen: SecretUses) {
        (members, line) = (fields.names, fields.document.line(of: fields.path))
        func text(_ name: String, limit: Int = 512, problem: (String) -> String? = { _ in nil })
            -> String
        {
            fields.string(name, default: "") {
                SecretText.characterProblem($0)
                    ?? ((1...limit).contains($0.utf8.count)
                        ? problem($0) : "must have 1…\(limit) characters")
            }
        }
        func secret(_ name: String, limit: Int = 512) -> Secret {
            var seen = seen
            let text = text(name, limit: limit)
            seen.note(text, at: fields.path.appending(name))
            return Secret(text)
        }
        // It goes into the request's path.
        credentials.account = text("account") {
            $0.utf8.allSatisfy { $0.isLetter || $0.isDigit || "-_".utf8.contains($0) }
                ? nil : "must be an account's ID, of A-Z a-z 0-9 _ -"
        }
        credentials.username = text("username") { $0.contains(":") ? "must have no colon" : nil }
        credentials.password = secret("password")
        credentials.token = secret("token", limit: OAuthClient.maxTokenBytes)
        let client = OAuthClient(
            id: text("client_id") { $0.contains(":") ? "must have no colon" : nil },
            secret: secret("client_secret")
        )
        switch (fields.has("client_id"), fields.has("client_secret")) {
        case (true, true): credentials.oauth = client
        case (true, false): fields.report("client_secret", "is missing; client_id needs it")
        case (false, true): fields.report("client_id", "is missing; client_secret needs it")
        case (false, false): break
        }
        var key: RSAPrivateKey?
        _ = fields.string("private_key", default: "") {
            key = RSAPrivateKey(pem: $0)
            return key == nil
                ? "must be the PEM text of an unencrypted RSA key of 2048…4096 bits, with \\n for line breaks"
                : nil
        }
        credentials.privateKey = key
        fields.close()
    }
}

extension Secrets {
    static func readCarriers(_ section: FieldReader, _ seen: SecretUses) -> [String: CarrierEntry] {
        Dictionary(
            uniqueKeysWithValues: section.names.map {
                ($0, CarrierEntry(reading: section.object($0), seen))
            }
        )
    }

    package func account(of carrier: CarrierSettings) -> Dial.Account {
        Dial.Account(
            platform: carrier.provider,
            id: carrierEntries[carrier.name]?.credentials.account ?? ""
        )
    }

    /// The flows in which the callbacks of a carrier's calls would be accepted.
    ///
    /// Only at Twilio do a carrier and a callback's secret name their account in the same way.
    package func flows(of carrier: CarrierSettings) -> FlowFilter {
        let own = account(of: carrier)
        return platformAccess[own.platform]?.flows {
            own.platform != TwilioProvider.name || $0 == own.id
        } ?? .all
    }

    /// Makes the configuration's carriers, and returns what they lack.
    mutating func makeCarriers(for configuration: NodeConfiguration) -> [ConfigurationError.Finding]
    {
        var findings: [ConfigurationError.Finding] = []
        carriers = [:]
        for carrier in configuration.dialing?.carriers ?? [] {
            guard let kind = CarrierKind.named(carrier.provider) else { continue }
            func report(_ names: String..., line: Int? = nil, problem: String) {
                let field = names.reduce(FieldPath.root) { $0.appending($1) }
                findings.append(
                    .init(
                        file: configuration.secretsFile,
                        line: line,
                        field: field,
                        problem: problem
                    )
                )
            }
            if providers[kind.provider] == nil {
                report(
                    "providers",
                    kind.provider,
                    problem:
                        "is missing, so the callbacks of the carrier \(carrier.name) could not be authenticated"
                )
            }
            let needs = "\(kind.provider) needs \(kind.credentials.joined(separator: ", "))"
            guard let entry = carrierEntries[carrier.name] else {
                report(
                    "carriers",
                    carrier.name,
                    problem: "is missing, but the configuration has this carrier; \(needs)"
                )
                continue
            }
            let choices = kind.credentials.map { $0.split(separator: " or ").map(String.init) }
            for names in choices where !names.contains(where: entry.members.contains) {
                report(
                    "carriers",
                    carrier.name,
                    names[0],
                    line: entry.line,
                    problem: "is missing; \(needs)"
                )
            }
            for name in entry.members
            where !(choices.joined() + kind.optionalCredentials).contains(name) {
                report(
                    "carriers",
                    carrier.name,
                    name,
                    line: entry.line,
                    problem: "is not used; \(needs)"
                )
            }
            carriers[carrier.name] = kind.make(carrier.options, entry.credentials)
        }
        return findings
    }
}
