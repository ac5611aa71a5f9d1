import Client
import Digest

/// A new cluster's secrets, drawn at random.
struct NewSecrets {
    private let ingest = randomHex(bytes: 24)
    private let read = randomHex(bytes: 24)
    private let operate = randomHex(bytes: 24)
    private let digestKey = randomHex(bytes: 32)
    private let signingKey = randomHex(bytes: 32)
    private let evidenceKey = randomHex(bytes: 32)
    let webhook = "whsec_" + Base64.string(SecureRandom.bytes(32))

    var tokens: ClusterFile.Tokens { .init(["ingest": ingest, "read": read, "operate": operate]) }

    /// The secrets file of some nodes, ending with `lines`; without `providers` it shows where they belong.
    func document(nodes: [Int], providers: [String]?, lines: [String] = []) -> String {
        let nodeKeys = nodes.map { "\"\($0)\": [\"\(randomHex(bytes: 32))\"]," }
        let provider =
            providers?.joined(separator: "\n    ")
            ?? "// twilio: { secrets: [\"the account's Auth Token\"] },"
        return """
            // The secrets of this cluster, drawn at random; the same for all its nodes, apart from node_keys.
            {
              tokens: {
                ingest: ["\(ingest)"],
                read: ["\(read)"],
                operate: ["\(operate)"],
              },
              digest_key: "\(digestKey)", // never to be changed
              signing_keys: ["\(signingKey)"], // for proofs; the first one signs
              evidence: { // signs checkpoints; in each list the first key signs
                cluster_keys: ["\(evidenceKey)"],
                node_keys: {
                  \(nodeKeys.joined(separator: "\n      "))
                },
              },
              providers: {
                \(provider)
              },\(lines.map { "\n" + $0 }.joined())
            }

            """
    }
}
