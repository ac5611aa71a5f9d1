package import Verification

/// The pause that a receiver has asked for is committed as the end of the last error's text.
///
/// So every node can show it and a new leader keeps it, though the released log format has no field for it.
extension WebhookState.Failure {
    private static let marker = "; Retry-After pauses the endpoint for "

    package var pausedUntil: WallTime? {
        guard let found = reason.firstRange(of: Self.marker),
            let seconds = UInt32(reason[found.upperBound...].prefix { $0 != " " })
        else { return nil }
        return WallTime(milliseconds: at.milliseconds + UInt64(seconds) * 1000)
    }

    /// The same failure with a pause of that length from its time on; 0 removes the pause.
    package func pausing(seconds: UInt64) -> Self {
        let cause = reason[..<(reason.firstRange(of: Self.marker)?.lowerBound ?? reason.endIndex)]
        return Self(reason: cause + (seconds > 0 ? "\(Self.marker)\(seconds) s" : ""), at: at)
    }
}
