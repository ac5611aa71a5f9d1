/// Why a loop ended, the gravest reason last.
package enum Ending: Int, Comparable {
    /// The disk has another state than the memory: another loop begins with that.
    case startsAnew
    case stopped
    /// It cannot go on: a new process may.
    case failed
    case misconfigured

    /// The process's; `nil` if it goes on.
    package var exitStatus: Int32? {
        switch self {
        case .startsAnew: nil
        case .stopped: 0
        case .failed: 1
        case .misconfigured: 2
        }
    }

    package static func < (a: Ending, b: Ending) -> Bool { a.rawValue < b.rawValue }
}
