import Client
import HTTP
import Verification

/// What commands say about attempts that a lost history may have decided.
enum RestoreText {
    static let mark: (String, String?) = (
        "after restore",
        "the old cluster may have decided differently; keep any outcome that you already have"
    )

    static func note(_ restored: ClusterView.Restored) -> String {
        "note: the cluster was restored or recovered from data as of \(restored.as_of), at feed sequence "
            + "\(restored.sequence); open then: \(open(restored.open_attempts, restored.last_expires_at))"
    }

    static func openAttempts(at point: RestorePoint) -> String {
        let expiry = point.lastExpiry.map { RFC3339.string(milliseconds: $0.milliseconds) }
        return open(point.openAttempts, expiry)
            + (expiry == nil
                ? "" : "; switch traffic only after that, or they can be decided again")
    }

    private static func open(_ count: UInt64, _ expiry: String?) -> String {
        "\(count) attempt\(count == 1 ? "" : "s")"
            + (expiry.map { ", the last expires at \($0)" } ?? "")
    }
}
