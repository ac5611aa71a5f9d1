import Glibc
package import Client

/// The person on a call.
///
/// Only a real one needs more than `answer`.
package protocol Caller: AnyObject {
    var hasHungUp: Bool { get }
    /// The platform detects a mailbox.
    var isMachine: Bool { get }
    /// The last entry has ended because no further key came.
    var hasTimedOut: Bool { get }

    /// The steps of a document, in the form in which they are played to this caller.
    func steps(of document: CallDocument) -> [CallDocument.Step]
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
    package var hasHungUp: Bool { false }
    package var isMachine: Bool { false }
    package var hasTimedOut: Bool { false }

    /// A pause before the first prompt, or between the digits of a code, matters only on a real line.
    package func steps(of document: CallDocument) -> [CallDocument.Step] {
        let steps = document.joinedSteps { "\($0) \($1)" }
        guard case .pause? = steps.first, let next = steps.dropFirst().first else { return steps }
        if case .redirect = next { return steps }
        return Array(steps.dropFirst())
    }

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
