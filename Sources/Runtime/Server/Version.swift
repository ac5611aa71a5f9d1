internal import Replica

/// The program's version, as `verdict --version` and the metrics say it.
package enum VerdictVersion {
    package static let text = Release.current.version
}
