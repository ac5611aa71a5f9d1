package import Client
import FoundationEssentials
package import Relays

/// A run that drives a `PollLoop` until it finishes, fails or is interrupted.
package protocol HarnessRun: AnyObject {
    var loop: PollLoop { get }
    /// Checks signals and nodes, and returns the error that ends the run, if any.
    func check() -> (any Error)?
}

extension HarnessRun {
    @discardableResult
    package func run(seconds: Int, _ condition: () -> Bool) throws -> Bool {
        try run(until: loop.now + UInt64(seconds) * 1_000_000_000, condition)
    }

    /// Runs the loop until the deadline or the condition, and returns whether the condition holds.
    @discardableResult
    package func run(until end: UInt64, _ condition: () -> Bool) throws -> Bool {
        var failure: (any Error)?
        let holds = try loop.run(until: end) {
            if condition() { return true }
            failure = check()
            return failure != nil
        }
        if let failure { throw failure }
        return holds && condition()
    }
}

/// Writes a report or a history to a path that the user gave.
package func save(_ text: String, to path: String) throws(CommandFailure) {
    do {
        try Data(text.utf8).write(to: URL(filePath: path))
    } catch {
        throw CommandFailure(.no, "cannot write \(path): \(error)")
    }
}
