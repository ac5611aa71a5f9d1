@testable import TestSupport
import Configuration
import HTTP
import Providers
import Requests
import API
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
            app: { kind: 'confirm' }, otp: { kind: 'speak', on_machine: 'continue', digits: 8 },
            payment: { kind: 'approve', on_machine: 'continue', decimal_mark: '.', prompt: 'Pay {amount}? Press {approve_key}.' },
            gift: { kind: 'approve', on_machine: 'continue', decimal_mark: '.', prompt: 'Give {amount} to {to}?' },
            transfer: { kind: 'code', decimal_mark: '.', full_prompt: true, fraud_key: '9', prompt: 'Pay {amount}?' },
            strict: {
              kind: 'code', full_prompt: true, fraud_key: '9', agent_key: '0', agent_url: 'https://bank.example/ivr/agent',
              prompt: 'Pay {sum} to {who}?', entry_prompt: 'Enter.', variables: { sum: 'money', who: 'name' },
              decimal_mark: ',',
            },
            plain: { kind: 'approve', on_machine: 'continue' }, split: { kind: 'approve', on_machine: 'continue', prompt: 'Pay?', entry_prompt: 'Press 1.' },
            many: {
              kind: 'code',
              languages: { 'pt-BR': { prompt: 'a' }, 'pt-PT': { prompt: 'b' } },
            },
            """
        let configuration = try ConfigurationFixture.read(lines)
        reader = BodyReader(
            flow: { name in
                configuration.flow(named: name ?? "login").map {
                    ConfiguredFlow($0)
                }
            },
            allowsTarget: { _ in false },
            keys: Fixture.keys
        )
    }

    private func open(_ body: String, salt: UInt64 = 1) throws
        -> BodyReader.Opening
    {
        var opening = try reader.open(
            attempt,
            Fixture.request(body),
            origin: Fixture.origin,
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
                #""challenge":{"generate":true},"variables":{"amount":"5","order":"x"}"#,
                "variables.order"
            ),
            (#""variables":{"amount":"5"}"#, "challenge"),
            (#""challenge":{"digits":"9"},"variables":{"amount":"5"}"#, "challenge.digits"),
        ]
    )
    func fullPrompt(members: String, field: String) {
        let body = #"{"flow":"transfer",\#(members)}"#
        let problem = #expect(throws: Problem.self) { try open(body) }
        #expect(problem?.status == 400 && problem?.field == field)
    }

    private func strict(
        _ variables: String = #""sum":"1.250,00 €","who":"A. B""#,
        salt: UInt64 = 1
    ) throws -> BodyReader.Opening {
        try open(
            #"{"flow":"strict","challenge":{"generate":true},"variables":{\#(variables)}}"#,
            salt: salt
        )
    }

    @Test("the log has each value as it was sent, and as it is spoken")
    func spokenForms() throws {
        let command = try strict().open
        #expect(
            command.variables.map { [$0.value, $0.spoken] } == [
                ["1.250,00 €", "1250 euros"], ["A. B", "A B"],
            ]
        )
        var bytes: [UInt8] = []
        Command.open(command).encode(into: &bytes)
        #expect(try Command(decoding: bytes) == .open(command))
    }

    @Test(
        "a flow that declares its variables refuses others, and values that could be misheard",
        arguments: [
            (#""sum":"5k","who":"A""#, "sum"), (#""sum":"5","who":"王伟""#, "who"),
            (#""sum":"5""#, "who"), (#""sum":"5","who":"A","x":"B""#, "x"),
        ]
    )
    func refusedVariables(variables: String, name: String) {
        let problem = #expect(throws: Problem.self) { try strict(variables) }
        #expect(problem?.status == 400 && problem?.field == "variables.\(name)")
    }

    @Test("a generated code ends in neither the fraud key nor the agent key")
    func reservedKeys() throws {
        let endings = try (1...UInt64(100)).map { salt in
            let opening = try strict(salt: salt)
            let code = try #require(responses(opening)[0].firstMatch(of: /"digits":"(\d{6})"/)?.1)
            #expect(Fixture.keys.digest(Array(code.utf8), of: attempt) == opening.open.challenge)
            return code.suffix(1)
        }
        #expect(Set(endings.joined()) == Set("12345678"))
    }

    @Test("it begins with neither")
    func firstKeys() throws {
        let firsts = try (1...UInt64(100)).map {
            try responses(strict(salt: $0))[0].firstMatch(of: /"digits":"(\d)/)?.1
        }
        #expect(Set(firsts).count == 8 && Set(firsts).isDisjoint(with: ["0", "9"]))
    }

    @Test("the instructions stay apart from the request")
    func instructions() throws {
        #expect(try open(#"{"flow":"split"}"#).flow.speech(.entry).text == "Press 1.")
    }

    /// The responses to opens of one attempt in one state machine.
    private func responses(_ openings: BodyReader.Opening...) -> [String] {
        var machine = StateMachine()
        let time = LogTime(milliseconds: Fixture.origin.receivedAt.milliseconds)
        machine.activate(.newest, at: EntryIndex(1), time: time)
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
            ("pt-PT", "pt-PT"), ("PT-pt", "pt-PT"), ("pt", "pt-BR"), ("pt-AO", "pt-PT"),
            ("en-GB", "en-US"), ("ja-JP", "en-US"),
        ]
    )
    func language(asked: String, heard: String) throws {
        let opening = try open(#"{"flow": "many", "language": "\#(asked)"}"#)
        #expect(opening.flow.language == heard && opening.open.language == asked)
    }

    @Test("variables are sorted, so that their order does not make another open")
    func variables() throws {
        let body = #"{"flow": "gift", "variables": {"to": "<é>", "amount": "5"}}"#
        let opening = try open(body)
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

    @Test("the response has the attempt's URL token ")
    func urlToken() throws {
        let token = Fixture.keys.urlToken(of: attempt)
        #expect(responses(try open("{}"))[0].contains(#""url_token":"\#(token)""#))
    }

    @Test(
        "a bad member is refused by name",
        arguments: [
            (#"{"language": "de DE"}"#, "language"), (#"{"variables": []}"#, "variables"),
            (#"{"variables": {"a b": "1"}}"#, "variables"),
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

    @Test("a speak flow takes a supplied code , and only of digits")
    func suppliedCode() throws {
        let body = #"{"flow": "otp", "challenge": {"digits": "12"}}"#
        #expect(throws: Never.self) { try open(body) }
        let problem = try #require(throws: Problem.self) {
            try open(#"{"flow": "otp", "challenge": {"digits": "1*"}}"#)
        }
        #expect(problem.status == 400 && problem.field == "challenge.digits")
    }

}
