import Testing
import Verification

@Suite("what level 2 adds to commands and to the state")
struct LevelTests {
    private static let flow = {
        var flow = Script.flow("signed", .code)
        flow.call = CallSettings(level: .two) {
            Speech("text \($0)", language: "de-DE", voice: "Vicki")
        }
        flow.call?.connectionOverrides = "rc=2"
        flow.call?.approveKey = "5"
        flow.call?.fraudKey = "0"
        flow.call?.voices = [Variable(name: "plivo", value: "Polly.Vicki")]
        return flow
    }()

    /// Opens an attempt of level 2 with a proof, and verifies it for CA1.
    private func verify(_ script: inout Script) -> [Command] {
        var open = script.opening(flow: Self.flow)
        (open.level, open.call, open.proofKey) = (.two, "CA7", "key-1")
        open.codeShape = DigitsShape(of: "4829*".utf8)
        open.origin.client = "backend"
        (open.fraudKey, open.language) = (Script.wrong, "de-CH")
        open.variables = [Variable(name: "amount", value: "5 €"), Variable(name: "to", value: "")]
        var digits = script.callback(.digits, sequence: 1, digits: Script.right)
        (digits.level, digits.shape, digits.answeredBy) = (.two, open.codeShape, .human)
        (digits.origin.client, digits.requiredFlow) = ("ivr", "signed")
        digits.publicOrigin = "https://eu.example"
        let commands: [Command] = [.defineFlow(Self.flow), .open(open), .callback(digits)]
        for command in commands { script.apply(command) }
        return commands
    }

    @Test("commands decode to themselves, and never at level 1 or cut short")
    func commands() throws {
        var script = Script(level: .two)
        for command in verify(&script) {
            var bytes: [UInt8] = []
            command.encode(into: &bytes)
            #expect(try Command(decoding: bytes) == command)
            #expect(throws: CommandDecodeError.unsupportedVersion(2)) {
                try Command(decoding: bytes, upTo: .one)
            }
            for length in bytes.indices {
                #expect(throws: CommandDecodeError.self) { try Command(decoding: bytes[..<length]) }
            }
        }
    }

    @Test(
        "a stored timeline names each first sender, unless its attempt is of level 1",
        arguments: [FeatureLevel.one, .two],
        [false, true]
    )
    func clients(level: FeatureLevel, isPaged: Bool) {
        Script.$isPaged.withValue(isPaged) {
            var script = Script(level: .two)
            var open = script.opening()
            open.level = level
            open.origin.client = level == .two ? "backend" : nil
            script.apply(.open(open))
            let senders = ["backend", "ivr", "ivr", nil, "twilio:SK1", "ivr"]
            for (step, sender) in senders.enumerated() {
                var digits = script.callback(.digits, sequence: UInt64(step), digits: Script.right)
                (digits.level, digits.origin.client) = (.two, sender)
                script.apply(.callback(digits))
                var retry = script.again(digits)
                retry.origin.client = "other"
                script.apply(.callback(retry))
            }
            #expect(script.view?.counts.repeated == 6)
            let expected = (["backend"] + senders).map { level == .two ? $0 : nil }
            #expect(script.machine.timeline(Script.id)?.map(\.client) == expected)
        }
    }

    @Test("a callback that was authorized for another flow finds no attempt")
    func requiredFlow() {
        var script = Script(level: .two)
        script.open()
        var digits = script.callback(.digits, sequence: 1, digits: Script.right)
        (digits.level, digits.requiredFlow) = (.two, "app")
        #expect(script.apply(.callback(digits)) == .refused(.unknownAttempt))
        digits.requiredFlow = "login"
        script.apply(.callback(digits))
        #expect(script.view?.state == .verified)
    }

    @Test("a flow of level 1 cannot be of a newer kind", arguments: [FlowKind.speak, .approve])
    func newerKind(kind: FlowKind) {
        var bytes: [UInt8] = []
        Command.defineFlow(Script.flow("new", kind)).encode(into: &bytes)
        #expect(throws: CommandDecodeError.invalid(field: "flow kind")) {
            try Command(decoding: bytes)
        }
    }

    @Test("the verified call and its proof outlast the retention time, and the variables do not")
    func retention() {
        var script = Script(level: .two)
        _ = verify(&script)
        let calls = ["CA1", "CA7"]
        var before = calls.map { script.machine.pollAnswer(for: Script.id, call: $0) }
        #expect(
            before.map { $0?.isCallVerified } == [true, false] && before[0]?.proof?.key == "key-1"
        )
        #expect(before.map { $0?.variables.count } == [2, 2])
        for at in before.indices { before[at]?.variables = [] }
        script.advance(seconds: RetentionSettings.defaultRetentionSeconds + 1)
        script.apply(.tick)
        #expect(script.view?.isCompact == true && script.view?.outcome?.verifiedCall == "CA1")
        #expect(calls.map { script.machine.pollAnswer(for: Script.id, call: $0) } == before)
    }
}
