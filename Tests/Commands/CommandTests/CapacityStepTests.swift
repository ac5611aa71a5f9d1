import Benchmarks
import Testing

@Suite("which rates count as sustained")
struct CapacityStepTests {
    private func call(dueAt due: Int = 0, ring: Int = 300, delivery: Int = 300) -> TimedCall {
        let call = TimedCall(dueAt: due, isChecked: true)
        let entry = due + ring + 1000
        (call.openStatus, call.openedAt) = (201, due + 100)
        (call.rings, call.rangAt) = (1, due + ring)
        (call.entries, call.enteredAt, call.passedAt) = (1, entry, entry + 100)
        (call.outcomes, call.deliveredAt) = (["verified"], entry + delivery)
        return call
    }

    /// Offers 100 calls a second for 10 s, after a warm-up of 1 s.
    private func step(busy: Int = 50, nodes: Int = 30, _ make: (_ due: Int) -> TimedCall)
        -> CapacityStep
    {
        CapacityStep(
            rate: 100,
            stride(from: -1000, to: 10_000, by: 10).map(make),
            period: 0..<10_000,
            processor: ProcessorUse(
                cores: 2,
                busy: busy,
                nodes: nodes,
                benchmark: 10,
                busiestLoop: 30
            )
        )
    }

    @Test("the ring and the delivery may take 3 s each")
    func deadlines() {
        let slow = step { call(dueAt: $0, ring: 3000, delivery: 3000) }
        #expect(slow.sustained && slow.limit == nil && slow.completed_per_second == 100)
        #expect(step { call(dueAt: $0, ring: 3001) }.limit == "dials")
        #expect(step { call(dueAt: $0, delivery: 3001) }.limit == "webhooks")
    }

    @Test("1 % of the calls may be late, apart from the warm-up")
    func share() {
        #expect(step { call(dueAt: $0, ring: $0 < 100 ? 4000 : 300) }.sustained)
        #expect(!step { call(dueAt: $0, ring: $0 <= 100 ? 4000 : 300) }.sustained)
    }

    @Test("a growing queue fails a rate whose calls are all in time")
    func growth() {
        #expect(step { call(dueAt: $0, ring: 300 + $0 / 20) }.limit == "dials")
        #expect(step { call(dueAt: $0, delivery: 300 + $0 / 20) }.limit == "webhooks")
        #expect(step { call(dueAt: $0, delivery: 2000 - $0 / 20) }.sustained)
    }

    @Test("refused and unverified calls are not completed")
    func incomplete() {
        func broken(_ change: (TimedCall) -> Void) -> CapacityStep {
            step {
                let call = call(dueAt: $0)
                change(call)
                return call
            }
        }
        #expect(broken { $0.openStatus = 429 }.limit == "dials")
        #expect(broken { $0.openStatus = 503 }.limit == "opens")
        #expect(broken { $0.hasFailedCallback = true }.limit == "callbacks")
        let unchecked = broken { ($0.passedAt, $0.outcomes) = (nil, ["abandoned"]) }
        #expect(unchecked.limit == "checks" && unchecked.completed_per_second == 0)
    }

    @Test("a saturated processor is the limit of a rate that fails, unless other programs use it")
    func processor() {
        #expect(step(busy: 97, nodes: 80) { call(dueAt: $0, ring: 4000) }.limit == "processor")
        #expect(step(busy: 97, nodes: 30) { call(dueAt: $0, ring: 4000) }.limit == "dials")
        #expect(step(busy: 97, nodes: 80) { call(dueAt: $0) }.limit == nil)
    }

    @Test("overload excuses giving up, but no second ring and no wrong outcome")
    func faults() {
        func fault(_ change: (TimedCall) -> Void) -> String? {
            let call = call()
            change(call)
            return call.fault
        }
        #expect(fault { _ in } == nil)
        #expect(fault { ($0.passedAt, $0.outcomes) = (nil, ["abandoned"]) } == nil)
        #expect(fault { $0.rings = 2 } == "rang 2 times")
        #expect(fault { $0.outcomes = ["abandoned"] } != nil)
        #expect(fault { $0.outcomes.append("expired") } != nil)
        #expect(fault { ($0.passedAt, $0.outcomes) = (nil, ["rejected"]) } != nil)
        #expect(fault { ($0.entries, $0.passedAt) = (0, nil) } != nil)
    }
}
