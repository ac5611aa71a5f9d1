import HTTP
import Providers
import API
import Testing
import Verification

/// A node's surroundings as the body reader sees them.
enum Fixture {
    static let flow = FlowDefinition(
        digest: FlowDigest(bytes: Array(repeating: 7, count: 32)),
        name: "login",
        kind: .code,
        prompt: "Please enter your code",
        retryPrompt: "Once more",
        language: "en-US",
        digits: 6,
        maxTries: 3,
        graceSeconds: 20,
        expirySeconds: 600,
        waitSeconds: 2
    )

    static let origin = Origin(
        node: 1,
        region: "us-east",
        receivedAt: WallTime(milliseconds: 1_795_456_326_562),
        request: RequestID(node: 1, incarnation: 9, sequence: 4)
    )

    static let keys = AttemptKeys(Secret("0123456789abcdef0123456789abcdef"))

    static func digest(_ attempt: AttemptID, _ digits: [UInt8]) -> [UInt8] {
        keys.digest(digits, of: attempt)
    }

    static func reader(targets: [Target] = [], hasDefault: Bool = true) -> BodyReader {
        BodyReader(
            flow: { name in
                guard name == "login" || (name == nil && hasDefault) else { return nil }
                return ConfiguredFlow(definition: flow, targets: targets)
            },
            allowsTarget: { $0.hasPrefix("https://bank.example/") },
            keys: keys
        )
    }

    static func request(
        _ body: String,
        _ headers: [(String, String)] = [("Content-Type", "application/json")]
    ) -> Request {
        Request(method: .post, target: "/", headers: Headers(headers), body: Array(body.utf8))
    }

    /// A letter with pairs of combining marks, which normalization has to sort.
    static func marks(_ pairs: Int) -> String {
        "a" + String(repeating: "\u{301}\u{316}", count: pairs)
    }

    static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
