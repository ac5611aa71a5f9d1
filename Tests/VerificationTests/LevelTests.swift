import Testing
import Verification

@Suite("what level 2 adds to commands and to the state")
struct LevelTests {
    private static let flow = {
        var flow = Script.flow("signed", .code)
        flow.call = CallSettings { Speech("text \($0)", language: "de-DE", voice: "Vicki") }
        flow.call?.connectionOverrides = "rc=2"
        return flow
    }()

    /// Opens an attempt of level 2 with a proof, and verifies it for CA1.
    private func verify(_ script: inout Script) -> [Command] {
        var open = script.opening(flow: Self.flow)
        (open.level, open.call, open.proofKey) = (.two, "CA7", "key-1")
        open.codeShape = DigitsShape(of: "4829*".utf8)
        var digits = script.callback(.digits, sequence: 1, digits: Script.right)
        (digits.level, digits.shape, digits.answeredBy) = (.two, open.codeShape, .human)
        let commands: [Command] = [.defineFlow(Self.flow), .open(open), .callback(digits)]
        for command in commands { script.apply(command) }
        return commands
    }

    @Test("commands decode to themselves, and never at level 1 or cut short")
    func commands() throws {
        var script = Script()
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

    @Test("the verified call and its proof outlast the retention time")
    func retention() {
        var script = Script()
        _ = verify(&script)
        let calls = ["CA1", "CA7"]
        let before = calls.map { script.machine.pollAnswer(for: Script.id, call: $0) }
        #expect(
            before.map { $0?.isCallVerified } == [true, false] && before[0]?.proof?.key == "key-1"
        )
        script.advance(seconds: RetentionSettings.defaultRetentionSeconds + 1)
        script.apply(.tick)
        #expect(script.view?.isCompact == true && script.view?.outcome?.verifiedCall == "CA1")
        #expect(calls.map { script.machine.pollAnswer(for: Script.id, call: $0) } == before)
    }
}
