package import Configuration
import Reactor
import Verification

extension NodeConfiguration {
    /// The warnings at this host's present time.
    package func warnings(with secrets: Secrets) -> [String] {
        warnings(with: secrets, at: WallTime(milliseconds: Clock.wallMilliseconds()))
    }
}
