/// How the process ends; the numbers are part of the command's contract.
package enum ExitStatus: Int32 {
    case done = 0
    /// The answer is no: not found, refused, a violation.
    case no = 1
    /// The command was given wrongly.
    case usage = 2
    case unreachable = 3
}

/// Ends a command: the message goes to standard error.
package struct CommandFailure: Error {
    package var status: ExitStatus
    package var message: String
    package init(_ status: ExitStatus, _ message: String) {
        self.status = status
        self.message = message
    }
    /// Keeps an error that is already a `CommandFailure`; any other becomes exit status 1.
    package init(wrapping error: any Error, prefix: String = "") {
        self = error as? CommandFailure ?? CommandFailure(.no, "\(prefix)\(error)")
    }
}
