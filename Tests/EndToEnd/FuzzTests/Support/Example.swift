import Providers
import Verification

/// What a node knows besides a request.
enum Example {
    static let seconds: UInt64 = 1_767_225_600
    static let now = WallTime(milliseconds: seconds * 1000)
    static let logTime = LogTime(milliseconds: now.milliseconds)
    static let keys = AttemptKeys(Secret("0123456789abcdef0123456789abcdef"))
    static let levels = (1...FeatureLevel.newest.number).reversed().map { FeatureLevel($0) }
    static let origin = Origin(
        node: 1,
        region: "us-east",
        receivedAt: now,
        request: RequestID(node: 1, incarnation: 9, sequence: 4)
    )

    static func attempt() throws -> AttemptID { try require(AttemptID("va_1"), "va_1 is an ID") }
}
