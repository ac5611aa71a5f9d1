import CallPlayback
import Client
import Glibc

/// A person who enters the right code whenever asked, and notes how long the line keeps them waiting.
final class HonestCaller: Caller {
    static let code = "482913"
    static let target = "https://bank.example/verified"

    private(set) var entries = 0
    private(set) var hasPassed = false
    private var waitingSince = ContinuousClock.now
    private var longestEndedWait = Duration.zero

    /// From picking up or entering the code, until the next request for it or the end of the call.
    var longestWait: Duration { max(longestEndedWait, waitingSince.duration(to: .now)) }

    func hear(_ speech: CallDocument.Speech) { sleep(1) }

    func answer(_ gather: CallDocument.Gather) -> CallerAction {
        longestEndedWait = longestWait
        guard entries < 5 else { return .hangUp }
        sleep(2)
        (entries, waitingSince) = (entries + 1, .now)
        return .press(Self.code)
    }

    func leave(for target: String) { hasPassed = target.hasPrefix(Self.target) }
}
