/// The rules for sending a call to an agent, which decides nothing.
extension AttemptRecord {
    /// The reply to a live call that asks for the agent; `nil` if it must get its current step.
    func transfer(_ callback: Callback) -> Reply? {
        flow.definition.agentURL != nil && !hangsUp(after: callback) ? .agent : nil
    }

    /// Whether silences send a call to the agent: not a machine, nor a person who is typing the code that it read out.
    func offersAgent(to call: String?) -> Bool {
        flow.definition.agentURL != nil && !isMachine(call) && readings(to: call) == 0
            && !mayBeMailbox(call)
    }

    /// Whoever calls in is a person, but a dialled call needs a key or the platform's word for it.
    private func mayBeMailbox(_ call: String?) -> Bool {
        dialing != nil && attemptRules.keepsMailboxesFromAgents
            && !callbacks.contains {
                $0.call == call && ($0.event == .digits || $0.answeredBy == .human)
            }
    }

    func wasTransferred(_ call: String?) -> Bool {
        callbacks.contains { $0.reply == .agent && $0.call == call }
    }

    /// Whether an outcome that names no call may come from an agent who spoke to another caller.
    func mayBeAboutAnother(_ callback: Callback, than call: String?) -> Bool {
        callback.event == .outcome && callback.call == nil
            && callbacks.contains { $0.reply == .agent && $0.call != call }
    }

    /// An agent may report the outcome after the call, so its end starts no grace time.
    var awaitsAgent: Bool {
        flow.definition.agentURL != nil && callbacks.contains { $0.reply == .agent }
    }
}
