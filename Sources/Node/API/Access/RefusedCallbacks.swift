package import HTTP
import Providers
import Raft
package import Verification

/// The callbacks whose signatures this node has lately refused.
///
/// Anybody can cause a refusal, so they are only counted by cause. Those of carrier tests are also kept one by one,
/// where no flood can displace them.
package struct RefusedCallbacks {
    struct Test {
        var attempt: AttemptID
        var reason: String
        /// Whether the platform's signature covers the URL.
        var signsURL: Bool
        var signedFor: PublicOrigin?
    }

    package struct Tally {
        package var provider: String
        package var reason: String
        package var count: UInt64
        package var lastAt: UInt64
    }

    private static let memoryMilliseconds: UInt64 = 3_600_000
    private static let maxTests = 16

    private var tallies: [Tally] = []
    private var tests: [Test] = []

    mutating func count(_ reason: String, of provider: String, at time: WallTime) {
        guard providerNames.contains(provider) else { return }
        tallies.removeAll { !Self.isRecent($0.lastAt, at: time) }
        if let at = tallies.firstIndex(where: { $0.provider == provider && $0.reason == reason }) {
            tallies[at].count += 1
            tallies[at].lastAt = time.milliseconds
        } else {
            tallies.append(
                Tally(provider: provider, reason: reason, count: 1, lastAt: time.milliseconds)
            )
        }
    }

    func hasTest(_ attempt: AttemptID) -> Bool { tests.contains { $0.attempt == attempt } }

    mutating func add(_ test: Test) { tests = tests.suffix(Self.maxTests - 1) + [test] }

    static func isRecent(_ milliseconds: UInt64, at time: WallTime) -> Bool {
        time.milliseconds < milliseconds + memoryMilliseconds
    }

    package func recent(at time: WallTime) -> [Tally] {
        tallies.filter { Self.isRecent($0.lastAt, at: time) }
    }

    package func write(at time: WallTime, to json: inout JSONText) {
        json.key("refused_signatures")
        json.beginArray()
        for tally in recent(at: time) {
            json.beginObject()
            json.member("provider", tally.provider)
            json.member("reason", tally.reason)
            json.member("count", tally.count)
            json.member("last_at", milliseconds: tally.lastAt)
            json.endObject()
        }
        json.endArray()
        json.key("refused_tests")
        json.beginArray()
        for test in tests {
            json.beginObject()
            json.member("attempt", test.attempt.text)
            json.member("reason", test.reason)
            json.member("signs_url", test.signsURL)
            if let origin = test.signedFor { json.member("signed_for", origin.text) }
            json.endObject()
        }
        json.endArray()
    }
}
