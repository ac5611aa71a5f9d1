import Providers
import Testing
import Verification

@Suite("Detected machines")
struct DetectedMachineTests {
    @Test(
        "jambonz gets verbs only to hang up",
        arguments: [false, true]
    )
    func jambonz(hangsUp: Bool) throws {
        for who in ["human", "machine"] {
            let stage = try Stage(.jambonz) { $0.hangsUpOnMachine = hangsUp }
            try stage.send(.answer)
            let reply = try stage.send(.machine, changing: ["type": "amd_\(who)_detected"])
            let ends = hangsUp && who == "machine"
            #expect(reply.text == (ends ? #"[{"verb":"hangup"}]"# : "[]"))
        }
    }

    @Test("a beep at Bandwidth is a machine", arguments: ["tone-detected", "silence", "human"])
    func bandwidth(result: String) throws {
        let stage = try Stage(.bandwidth) { $0.hangsUpOnMachine = true }
        let reply = try stage.send(.answer, changing: ["machineDetectionResult": ["value": result]])
        #expect(reply.endsCall == (result == "tone-detected"))
    }

    @Test("at jambonz, a beep ends a call that was first taken for a person")
    func lateBeep() throws {
        let stage = try Stage(.jambonz, kind: .approve) { $0.hangsUpOnMachine = true }
        let prompt = try stage.send(.answer)
        try stage.send(.machine, changing: ["type": "amd_human_detected"])
        #expect(
            try stage.send(.machine, changing: ["type": "amd_tone_detected"]).text.contains(
                "hangup"
            )
        )
        try stage.press("1", at: prompt)
        #expect(stage.view?.state == .open)
    }

    @Test("a machine that Plivo has hung up on leaves the person unreachable")
    func plivo() throws {
        let stage = try Stage(.plivo) { $0.hangsUpOnMachine = true }
        try stage.send(.hangUp, changing: ["Machine": "true"])
        stage.pass(seconds: 31)
        #expect(stage.view?.state == .unreachable)
    }
}
