import Glibc
package import Client

/// The person on a call.
///
/// Only a real one needs more than `answer`.
package protocol Caller: AnyObject {
    /// Otherwise words that only pauses divide, such as a spoken code, come as one prompt.
    var hearsPauses: Bool { get }
    var hasHungUp: Bool { get }
    /// The platform detects a mailbox.
    var isMachine: Bool { get }
    /// The last entry has ended because no further key came.
    var hasTimedOut: Bool { get }

    /// Listens to a prompt that no key can interrupt.
    func hear(_ speech: CallDocument.Speech) throws(CommandFailure)
    func pause(seconds: Int)
    /// Reacts to a request for keys.
    func answer(_ gather: CallDocument.Gather) throws(CommandFailure) -> CallerAction
    /// Called each time that the call waits for a decision from elsewhere.
    func wait() throws(CommandFailure)
    /// Called when the call goes to a URL that the player does not request.
    func leave(for target: String) throws(CommandFailure)
}

extension Caller {
    package var hearsPauses: Bool { false }
    package var hasHungUp: Bool { false }
    package var isMachine: Bool { false }
    package var hasTimedOut: Bool { false }

    package func hear(_ speech: CallDocument.Speech) throws(CommandFailure) {}
    package func pause(seconds: Int) { sleep(UInt32(clamping: min(seconds, 60))) }
    package func leave(for target: String) throws(CommandFailure) {}
    package func wait() throws(CommandFailure) {}
}

package enum CallerAction {
    /// No keys are silence.
    case press(String)
    case hangUp
}
