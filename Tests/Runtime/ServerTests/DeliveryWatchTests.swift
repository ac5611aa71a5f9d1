import Raft
import Server
import Testing

@Suite("a connection over which a peer receives nothing")
struct DeliveryWatchTests {
    private func at(_ seconds: Int) -> Instant {
        Instant(nanoseconds: 0).advanced(by: .seconds(seconds))
    }

    @Test("is not blamed for the silence before it")
    func newConnection() {
        let watch = DeliveryWatch(upSince: at(60))
        #expect(!watch.isLost(silence: .seconds(61), at: at(61)))
        #expect(watch.isLost(silence: .seconds(63), at: at(63)))
    }

    @Test("gets time for a large message, until a later ping is answered")
    func largeMessage() {
        var watch = DeliveryWatch(upSince: at(0))
        watch.sent(bytes: 1_000_000, at: at(60))
        watch.answered(pingSentAt: at(59))
        #expect(!watch.isLost(silence: .seconds(16), at: at(76)))
        watch.answered(pingSentAt: at(61))
        #expect(watch.isLost(silence: .seconds(3), at: at(80)))
    }
}
