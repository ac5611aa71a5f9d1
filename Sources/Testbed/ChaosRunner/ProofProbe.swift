import Chaos
import Client
import Digest
import HTTP
import Harness
import Reactor
import Relays

/// Verifies new attempts until one gets a proof that is valid by this machine's clock, which no fault moves.
struct ProofProbe {
    private struct Claims: Decodable { var iat, exp: Int }

    static let flow = "proved"
    /// What the manual's target allows, in seconds.
    private static let leeway = 5

    private let run: any HarnessRun
    private let requests: HarnessRequests
    private let client: HarnessClient

    init(_ run: any HarnessRun, _ requests: HarnessRequests, addresses: [ResolvedAddress]) {
        (self.run, self.requests) = (run, requests)
        client = HarnessClient(run.loop, addresses: addresses, limit: 1)
    }

    /// Returns why the last proof before the deadline was refused; `nil` once one is accepted.
    func problem(by deadline: UInt64) throws -> String? {
        defer { client.abandon() }
        while let problem = try problem(of: "proved-\(run.loop.now)") {
            guard run.loop.now < deadline else { return problem }
            try run.run(seconds: 1) { false }
        }
        return nil
    }

    private func problem(of attempt: String) throws -> String? {
        let code = AttemptScript.rightDigits
        let open = OpenRequest(
            flow: Self.flow,
            challenge: .init(digits: code),
            targets: ["verified": ChaosDials.verifiedTarget]
        )
        _ = try send(.open(attempt, open))
        let answer = try send(.report(["event": "digits", "digits": code], to: attempt, key: "1"))
        let token = answer.split(separator: "verdict_proof=").dropFirst().first
        guard let payload = token?.split(separator: ".").dropFirst().first,
            let bytes = Base64.decodeURL(ArraySlice(payload.utf8)),
            let claims: Claims = JSON.decode(bytes)
        else { return "a new attempt got no proof: \(answer)" }
        let now = Int(Clock.wallMilliseconds() / 1000)
        return claims.iat <= now + Self.leeway && now < claims.exp
            ? nil : "a new proof is dated \(claims.iat - now) s from the true time"
    }

    private func send<Body>(_ endpoint: Endpoint<Body>) throws -> String {
        var text: String?
        client.send(endpoint, to: 0, requests, patience: 10_000_000_000) { reply, _ in
            text = reply?.text ?? "no response"
        }
        try run.run(seconds: 11) { text != nil }
        return text ?? "no response"
    }
}
