import HTTP
import Digest
import Providers
import Raft
import Verification

// Fingerprints of the settings that should be equal on all nodes, by name; `verdict status` compares
// them. Releases must agree on them during an upgrade: never change an encoding, and leave a setting
// that is added later out while it is unset.

extension NodeConfiguration {
    package var fingerprints: [String: String] {
        var values: [String: [String]] = [
            "cluster": [cluster],
            "peers": peers.map { "\($0.node.number) \($0.region)" },
            "allowed_targets": Set(allowedTargets.prefixes.map(\.description)).sorted(),
            "limits.head_bytes": ["\(limits.headBytes)"],
            "limits.body_bytes": ["\(limits.bodyBytes)"],
            "placement.move_leader": ["\(movesLeader)"],
            "digest.check_seconds": ["\(digestInterval?.components.seconds ?? 0)"],
        ]
        if settings["bootstrap"] != nil {
            values["bootstrap"] = [isBootstrapManual ? "manual" : "automatic"]
        }
        if let kept = state.retention {
            values["state.retention_days"] = ["\(kept.retentionSeconds)"]
            values["state.forget_after_days"] = kept.forgetAfterSeconds.map { ["\($0)"] }
        }
        if guessLimit.failures != NodeConfiguration.defaultGuessLimit.failures {
            values["subjects.max_failures"] = ["\(guessLimit.failures)"]
        }
        if guessLimit.maxLocks > 0 { values["subjects.max_locks"] = ["\(guessLimit.maxLocks)"] }
        if guessLimit.lockSeconds != NodeConfiguration.defaultGuessLimit.lockSeconds {
            values["subjects.lock_seconds"] = ["\(guessLimit.lockSeconds)"]
        }
        func levelTwo(_ flow: FlowDefinition) -> String {
            Hex.string(flow.fingerprintBytes)
        }
        for flow in flows {
            let older = flow.levelTwoDefinitions
            values["flows.\(flow.name)"] =
                [levelTwo(older.first ?? flow.definition), "\(flow.hasProof)"]
                + flow.targets.map { "\($0.state.rawValue) \($0.url)" }
                + older.dropFirst().map(levelTwo) + flow.newerSettings + flow.protections.canonical
        }
        for webhook in webhooks {
            values["webhooks.\(webhook.name)"] =
                [
                    "\(webhook.states.map(\.rawValue).sorted())", "\(webhook.retrySchedule)",
                    "\(webhook.timeoutSeconds)", "\(webhook.tls.authority != nil)",
                ] + (webhook.stream == .outcomes ? [] : [webhook.stream.rawValue])
                + webhook.newerSettings
        }
        values["dialing"] = dialing?.canonical
        return values.mapValues(Self.fingerprint)
    }

    /// The fingerprints of defaults that a file may state or leave out; only a stated one is in `fingerprints`.
    static let defaultFingerprints = ["bootstrap": fingerprint(of: ["manual"])]

    private static func fingerprint(of parts: [String]) -> String {
        shortened(SHA256.hash(of: Array(joined(parts).utf8)))
    }

    /// The fingerprints as one number, which a metric's float holds exactly.
    static func hash(of fingerprints: [String: String]) -> UInt64 {
        // After a change of members, the lists of peers may differ.
        let parts =
            fingerprints.filter { $0.key != "peers" }.map { "\($0) \($1)" }.sorted()
        return SHA256.hash(of: Array(joined(parts).utf8)).prefix(6).reduce(0) {
            $0 << 8 | UInt64($1)
        }
    }
}

extension Secrets {
    /// The fingerprint without whose agreement those of the other secrets cannot be compared.
    package static let keyFingerprintName = "secrets.digest_key"

    /// Keyed with `digest_key`, so that a reader cannot test guesses of a secret against them.
    static func fingerprints(
        of file: JSONNode,
        digestKey: Secret,
        signingKeys: [Secret]
    ) -> [String: String] {
        guard case .object(let sections) = file else { return [:] }
        var values = [keyFingerprintName: ""]
        // Keys have two spellings, and the first signing key is special.
        if !signingKeys.isEmpty {
            values["secrets.signing_keys"] = joined(signingKeys.map { Hex.string($0.bytes) })
        }
        for section in sections {
            guard case .object(let members) = section.value else { continue }
            // Each node has keys of its own.
            for member in members where section.name != "evidence" || member.name != "node_keys" {
                values["secrets.\(section.name).\(member.name)"] = member.value.canonical
            }
        }
        return keyed(values, with: digestKey)
    }

    static func keyed(_ values: [String: String], with digestKey: Secret) -> [String: String] {
        let key = HMACKey(algorithm: .sha256, key: digestKey.bytes)
        // No attempt ID has a space, so no message here is that of a code's digest.
        return Dictionary(
            uniqueKeysWithValues: values.map { name, value in
                (name, shortened(key.authenticate(Array("fingerprint of \(name) \(value)".utf8))))
            }
        )
    }
}

extension JSONNode {
    /// A text that ignores the order of members and of list items; `nil` for an empty value.
    var canonical: String? {
        let parts: [String] =
            switch self {
            case .null, .fraction, .outOfRange: []
            case .bool(let value): ["\(value)"]
            case .integer(let value): ["\(value)"]
            case .string(let text): [text]
            case .array(let items): items.compactMap(\.value.canonical)
            case .object(let members):
                members.compactMap { member in
                    member.value.canonical.map { joined([member.name, $0]) }
                }
            }
        return parts.isEmpty
            ? nil : joined(parts.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) })
    }
}

private func joined(_ parts: [String]) -> String {
    parts.map { "\($0.utf8.count):\($0)" }.joined()
}

private func shortened(_ hash: [UInt8]) -> String { Hex.string(Array(hash.prefix(8))) }
