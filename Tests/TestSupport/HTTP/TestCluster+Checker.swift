import Configuration
import Digest
import FoundationEssentials
import HTTP
import Providers
import Testing
import Verification

extension TestCluster {
    /// Adds a checker under the name `bank`, and states the guess limit that its flows need.
    func configureChecker(
        url: String = "http://127.0.0.1:1/",
        timeout: Int = 9000,
        settings: String = "",
        at some: [Int]? = nil
    ) throws {
        let checker = "checkers: { bank: { url: '\(url)', timeout_ms: \(timeout), \(settings) } }"
        for node in some ?? numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst(
                    "flows: {",
                    with: "\(checker), subjects: { max_failures: 100 }, flows: {"
                )
            }
        }
        let secret = "whsec_" + String(repeating: "abcd", count: 8)
        try edit(secretsFile) {
            $0.replacingFirst(
                "digest_key:",
                with: "checkers: { bank: { secrets: ['\(secret)'] } }, digest_key:"
            )
        }
    }

    /// Fails if a node's file or log, or a response, has a PIN or its digest.
    func expectAbsent(
        pins: [String],
        of attempts: [String],
        in responses: [Response],
        secrets: Secrets,
        files: (_ node: Int) throws -> [Data]
    ) throws {
        let key = AttemptKeys(secrets.digestKey)
        var forms = pins.map { Array($0.utf8) }
        for (digits, attempt) in forms.flatMap({ digits in attempts.map { (digits, $0) } }) {
            let digest = Array(key.digest(digits, of: try #require(AttemptID(attempt))).prefix(8))
            forms += [digest, Array(Hex.string(digest).utf8)]
        }
        var places = responses.map { Data($0.body) }
        for node in numbers where isRunning(node) {
            places += try [Data(log(node).utf8)] + files(node)
        }
        // Files are allocated ahead, and searching their zeros is slow.
        for place in places.map({ $0.prefix(256 * 1024) }) {
            #expect(!forms.contains { place.firstRange(of: Data($0)) != nil })
        }
    }
}
