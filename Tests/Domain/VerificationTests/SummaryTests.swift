import Testing
import Verification

@Suite("summaries")
struct SummaryTests {
    @Test("older outcomes count without a cause, and the groups are limited")
    func manyHours() {
        var script = Script(level: .two)
        for number in 0...Summary.maxGroups {
            let id = Script.attempt("va_\(number)")
            script.apply(.open(script.opening(id)))
            script.apply(.callback(script.callback(.cancel, attempt: id)))
            script.advance(seconds: 3600)
        }
        var (causes, hours) = (
            Summary(by: [.cause], period: 0 ..< .max), Summary(by: [.hour], period: 0 ..< .max)
        )
        for page in 0...script.machine.feed.fullPages {
            _ = (
                causes.count(page: page, of: script.machine),
                hours.count(page: page, of: script.machine)
            )
        }
        #expect(causes.groups.map(\.cause) == [nil] && causes.groups.map(\.count) == [10_001])
        #expect(hours.isTooLarge && !causes.isTooLarge)
    }
}
