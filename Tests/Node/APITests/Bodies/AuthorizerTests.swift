@testable import TestSupport
import Configuration
import HTTP
import API
import Testing
import Verification

@Suite("Tokens")
struct AuthorizerTests {
    private static let expiry: UInt64 = 1_893_456_000_000
    private let authorizer: Authorizer

    init() throws {
        var lines = SecretsFixture.lines
        lines[4] = """
            operate: [] }, clients: { ivr: { tokens: ['Xk7!pQ2#vL9$mN4@wZ'], scopes: ['report', 'read'],
            expires_at: '2030-01-01T00:00:00Z' },
            """
        authorizer = Authorizer(try SecretsFixture.read(lines))
    }

    private func check(_ token: String?, _ scope: Scope, at time: UInt64 = 0) -> Result<
        String, Problem
    > {
        let headers = Headers(token.map { [("Authorization", "Bearer \($0)")] } ?? [])
        do {
            return .success(
                try authorizer.client(headers, needing: [scope], at: WallTime(milliseconds: time))
                    .name
            )
        } catch {
            return .failure(error.problem)
        }
    }

    @Test(
        "a token has its client's name and scopes, and no other",
        arguments: [
            ("ingest-token-0001", "ingest", [Scope.open, .report, .decide, .dial]),
            ("ingest-token-0002", "ingest", [.open, .report, .decide, .dial]),
            ("read-token-000001", "read", [.read]),
            ("Xk7!pQ2#vL9$mN4@wZ", "ivr", [.report, .read]),
        ]
    )
    func scopes(token: String, name: String, granted: [Scope]) {
        for scope in Scope.allCases {
            switch check(token, scope) {
            case .success(let client): #expect(client == name && granted.contains(scope))
            case .failure(let problem): #expect(problem.status == 403 && !granted.contains(scope))
            }
        }
    }

    @Test("an unknown token, or none, gets 401")
    func unknown() {
        for token in ["read-token-00000", "read-token-0000011", "READ-TOKEN-000001"] {
            #expect(check(token, .read) == .failure(.unauthenticated(tokenGiven: true)))
        }
        for token in [nil, ""] {
            #expect(check(token, .operate) == .failure(.unauthenticated(tokenGiven: false)))
        }
    }

    @Test("from its expiry on, a client gets a 401 that says so")
    func expired() throws {
        #expect(check("Xk7!pQ2#vL9$mN4@wZ", .read, at: Self.expiry - 1) == .success("ivr"))
        let problem = try #require(throws: Problem.self) {
            try check("Xk7!pQ2#vL9$mN4@wZ", .read, at: Self.expiry).get()
        }
        #expect(problem.status == 401)
        #expect(problem.detail == "the token of the client ivr expired at 2030-01-01T00:00:00.000Z")
    }

    @Test("the refusal tells how to authenticate, and what is missing")
    func challenge() {
        func header(_ token: String?, _ scope: Scope) -> String? {
            guard case .failure(let problem) = check(token, scope) else { return nil }
            return problem.response.headers.first("www-authenticate")
        }
        let lacks = #"Bearer realm="verdict", error="insufficient_scope", scope="#
        #expect(header(nil, .read) == #"Bearer realm="verdict""#)
        #expect(header("read-token-000001", .operate) == lacks + #""operate""#)
        #expect(header("read-token-000001", .open) == lacks + #""ingest""#)
        #expect(header("Xk7!pQ2#vL9$mN4@wZ", .open) == lacks + #""open""#)
    }
}
