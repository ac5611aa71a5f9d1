import Configuration
import HTTP
import Providers
import Requests
import Server
import Testing
import Verification

@Suite("An open's language, variables and generated code")
struct OpenFlowTests {
    private let attempt: AttemptID
    private let reader: BodyReader

    init() throws {
        attempt = try #require(AttemptID("va_1"))
        var lines = ConfigurationFixture.lines
        lines[21] = """
            app: { kind: 'confirm' }, otp: { kind: 'speak', digits: 8 },
            payment: { kind: 'approve', prompt: 'Pay {amount}? Press {approve_key}.' },
            transfer: { kind: 'code', full_prompt: true, fraud_key: '9', prompt: 'Pay {amount}?', languages: { de: { prompt: 'Zahlen?' } } },
            many: {
              kind: 'code',
              languages: { 'pt-BR': { prompt: 'a' }, 'pt-PT': { prompt: 'b' } },
            },
            """
        let configuration = try ConfigurationFixture.read(lines)
        reader = BodyReader(
            flow: { name in
                configuration.flow(named: name ?? "login").map {
                    ConfiguredFlow(
                        definition: $0.definition,
                        targets: [],
                        translations: $0.translations
                    )
                }
            },
            allowsTarget: { _ in false },
            keys: Fixture.keys
        )
    }

    private func open(_ body: String, level: FeatureLevel = .two, salt: UInt64 = 1) throws
        -> BodyReader.Opening
    {
        var opening = try reader.open(
            attempt,
            Fixture.request(body),
            origin: Fixture.origin,
            level: level,
            salt: Salt(high: salt, low: salt)
        )
        opening.open = IncomingOpen(opening.open, of: opening.flow).command
        return opening
    }

    @Test(
        "a full prompt needs a secret, and must speak every variable",
        arguments: [
            (#""challenge":{"generate":true}"#, "variables.amount"),
            (
                #""challenge":{"generate":true},"variables":{"amount":"5","payee":"x"}"#,
                "variables.payee"
            ),
            (
                #""challenge":{"generate":true},"variables":{"amount":"5"},"language":"de""#,
                "variables.amount"
            ),
            (#""variables":{"amount":"5"}"#, "challenge"),
            (#""challenge":{"digits":"9"},"variables":{"amount":"5"}"#, "challenge.digits"),
        ]
    )
    func fullPrompt(members: String, field: String) {
        let body = #"{"flow":"transfer",\#(members)}"#
        let problem = #expect(throws: Problem.self) { try open(body, level: .four) }
        #expect(problem?.status == 400 && problem?.field == field)
        let early = #expect(throws: Problem.self) { try open(body, level: .three) }
        #expect(early?.status == 409)
    }

    /// The responses to opens of one attempt in one state machine.
    private func responses(_ openings: BodyReader.Opening...) -> [String] {
        var machine = StateMachine()
        let time = LogTime(milliseconds: Fixture.origin.receivedAt.milliseconds)
        machine.activate(.two, at: EntryIndex(1), time: time)
        var responses: [String] = []
        for opening in openings {
            let index = machine.appliedIndex.number
            _ = machine.apply(.defineFlow(opening.flow), at: EntryIndex(index + 1), time: time)
            switch machine.apply(.open(opening.open), at: EntryIndex(index + 2), time: time) {
            case .opened(_, let view):
                responses.append(Fixture.text(AttemptBody.opened(view, keys: Fixture.keys)))
            case let other: responses.append("\(other)")
            }
        }
        return responses
    }

    @Test(
        "a language gets the nearest translation, else the flow's own",
        arguments: [
            ("pt-PT", "pt-PT"), ("PT-pt", "pt-PT"), ("pt", "pt-BR"), ("pt-AO", "pt-BR"),
            ("en-GB", "en-US"), ("ja-JP", "en-US"),
        ]
    )
    func language(asked: String, heard: String) throws {
        let opening = try open(#"{"flow": "many", "language": "\#(asked)"}"#)
        #expect(opening.flow.language == heard && opening.open.language == asked)
    }

    @Test("variables are sorted, so that their order does not make another open")
    func variables() throws {
        let opening = try open(#"{"flow": "payment", "variables": {"to": "<é>", "amount": "5"}}"#)
        #expect(
            opening.open.variables == [
                Variable(name: "amount", value: "5"), Variable(name: "to", value: "<é>"),
            ]
        )
        #expect(opening.open.challenge == Fixture.digest(attempt, Array("1".utf8)))
        #expect(opening.open.fraudKey == Fixture.digest(attempt, Array("9".utf8)))
    }

    @Test(
        "a generated code is the challenge, and a repeated open returns it again",
        arguments: [("login", 6), ("otp", 8)]
    )
    func generated(flow: String, length: Int) throws {
        let body = #"{"flow": "\#(flow)", "challenge": {"generate": true}}"#
        let (first, second) = (try open(body), try open(body, salt: 2))
        let bodies = responses(first, second)
        let code = try #require(bodies[0].firstMatch(of: /"digits":"(\d+)"/)).1
        #expect(code.count == length && bodies[1] == bodies[0])
        #expect(first.open.challenge == Fixture.digest(attempt, Array(code.utf8)))
        #expect(first.open.challenge != second.open.challenge && !"\(first)".contains(code))
    }

    @Test("a spoken code is returned only if the open asks for it")
    func unasked() throws {
        let opening = try open(#"{"flow": "otp"}"#)
        #expect(opening.open.challenge != nil && !responses(opening)[0].contains("digits"))
    }

    @Test("the response has the attempt's URL token from level 2 on")
    func urlToken() throws {
        let token = Fixture.keys.urlToken(of: attempt)
        #expect(responses(try open("{}"))[0].contains(#""url_token":"\#(token)""#))
        let older = responses(try open("{}", level: .one))[0]
        #expect(older.contains("expires_at") && !older.contains("url_token"))
    }

    @Test(
        "a bad member is refused by name",
        arguments: [
            (#"{"language": "de_DE"}"#, "language"), (#"{"language": ""}"#, "language"),
            (#"{"variables": []}"#, "variables"), (#"{"variables": {"a b": "1"}}"#, "variables"),
            (#"{"variables": {"a": []}}"#, "variables.a"),
            (#"{"variables": {"a": "1", "a": "2"}}"#, "variables.a"),
            (#"{"variables": {"a": "\#(String(repeating: "é", count: 129))"}}"#, "variables.a"),
            (
                #"{"variables": {\#((0...16).map { #""v\#($0)": "1""# }.joined(separator: ","))}}"#,
                "variables"
            ),
            (#"{"flow": "payment"}"#, "variables.amount"),
            (
                #"{"flow": "payment", "variables": {"amount": " ", "payee": "A"}}"#,
                "variables.amount"
            ),
            (#"{"challenge": {"generate": true, "digits": "1"}}"#, "challenge.digits"),
            (#"{"flow": "payment", "challenge": {"digits": "1"}}"#, "challenge.digits"),
            (#"{"flow": "app", "challenge": {"generate": true}}"#, "challenge.generate"),
            (#"{"flow": "payment", "challenge": {"generate": true}}"#, "challenge.generate"),
        ]
    )
    func refused(body: String, field: String) throws {
        let problem = try #require(throws: Problem.self) { try open(body) }
        #expect(problem.status == 400 && problem.field == field)
    }

    @Test("a speak flow takes a supplied code from level 3, and only of digits")
    func suppliedCode() throws {
        let body = #"{"flow": "otp", "challenge": {"digits": "12"}}"#
        #expect(throws: Problem.upgradeNotFinished(.three, field: "challenge.digits")) {
            try open(body)
        }
        #expect(throws: Never.self) { try open(body, level: .three) }
        let problem = try #require(throws: Problem.self) {
            try open(#"{"flow": "otp", "challenge": {"digits": "1*"}}"#, level: .three)
        }
        #expect(problem.status == 400 && problem.field == "challenge.digits")
    }

    @Test(
        "level 1 refuses what it cannot record",
        arguments: [
            (#"{"language": "de"}"#, "language"), (#"{"variables": {"a": "1"}}"#, "variables"),
            (#"{"challenge": {"generate": true}}"#, "challenge.generate"),
            (#"{"flow": "otp"}"#, "flow"), (#"{"flow": "payment"}"#, "flow"),
        ]
    )
    func levelOne(body: String, field: String) throws {
        let problem = try #require(throws: Problem.self) { try open(body, level: .one) }
        #expect(problem.kind.name == "upgrade-not-finished" && problem.field == field)
    }
}
