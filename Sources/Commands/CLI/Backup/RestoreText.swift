import Client
import Verification

/// What commands say about attempts that a lost history may have decided.
enum RestoreText {
    static let mark: (String, String?) = (
        "after restore",
        "the old cluster may have decided differently; keep any outcome that you already have"
    )

    static func note(_ restored: ClusterView.Restored) -> String {
        "note: the cluster was restored or recovered from data as of \(restored.as_of), at feed sequence "
            + "\(restored.sequence); open then: \(attempts(restored.open_attempts))\(end(of: restored))"
    }

    static func openAttempts(at point: RestorePoint) -> String {
        attempts(point.openAttempts)
            + (point.openAttempts == 0 ? "" : ", which the new cluster expires")
    }

    private static func end(of restored: ClusterView.Restored) -> String {
        guard let expiry = restored.last_expires_at else { return "" }
        return expiry == restored.as_of
            ? ", now expired"
            : ", the last expires at \(expiry); until then they can be decided again"
    }

    private static func attempts(_ count: UInt64) -> String {
        "\(count) attempt\(count == 1 ? "" : "s")"
    }
}
