package import Verification

/// A parsed callback on its way to the log.
///
/// Only this type decides whether digits may be a PIN.
package struct IncomingCallback {
    /// What the sender can be told.
    package enum Sender {
        /// Needs a decision or an error.
        case service
        /// A caller is on the line, and may hang up before anybody retries.
        case liveCall
        /// A bare acknowledgement is enough.
        case notification
    }

    /// What tells a PIN while the attempt is unknown here.
    package enum PINHint {
        case none
        /// This node's configuration has a checker.
        case hasChecker
        /// The request's URL says that a checker judges its digits.
        case marked
    }

    /// Fit for the log once `prepare` has run.
    package internal(set) var command: Callback
    /// Set if the callback is allowed only for an attempt that the client of this name opened.
    package var requiredOpener: String?
    /// It is a poll only because its digits were empty, so it must not get what another entry has earned.
    package var isEmptyEntry = false
    /// The checkers that this node can ask; `nil` for all.
    private let checkers: [String]?
    /// The same digits without their final `#`; only the attempt tells which are meant.
    private var unterminated: (digits: [UInt8]?, shape: DigitsShape?, draw: DrawMatch)?
    /// The shape of digits whose sender must not learn a spoken code.
    private var withheldShape: DigitsShape?
    /// It is a poll that follows a gather without keys.
    private let followsSilence: Bool
    let sender: Sender
    let maxHold: Duration?
    /// The digits in clear, in case a checker has to judge them.
    let keys: EnteredKeys?
    private let hint: PINHint
    /// A single key is a menu's or a report.
    private let hasSeveralKeys: Bool
    private var draw: DrawMatch
    private var terminator: Terminator

    /// `callback` has only the digest of `digits`.
    package init(
        _ callback: consuming Callback,
        from sender: Sender = .service,
        maxHold: Duration? = nil,
        digits: [UInt8]? = nil,
        hint: PINHint = .none,
        checkers: [String]? = nil,
        followsSilence: Bool = false
    ) {
        (self.checkers, self.followsSilence) = (checkers, followsSilence)
        (self.sender, self.maxHold, self.hint) = (sender, maxHold, hint)
        (keys, hasSeveralKeys) = (digits.map(EnteredKeys.init), digits?.count ?? 0 > 1)
        (draw, terminator) = (callback.draw, callback.terminator)
        command = callback
    }

    /// `bare` is the same callback without the final `#` of its digits.
    package mutating func offer(unterminated bare: Callback) {
        unterminated = (bare.digits, bare.shape, bare.draw)
    }

    /// Keeps the digits from asking for a spoken code: without their shape, a `speak` flow takes them for a typed code.
    ///
    /// An `approve` flow has no such code, and needs the shape to recognise drawn digits. So `prepare` restores it there.
    package mutating func withholdShape() { withheldShape = command.shape.take() }

    /// Whether `prepare` has any use for the attempt's flow; most clusters have no checker.
    func needsFlow(in machine: borrowing StateMachine) -> Bool {
        command.event == .digits && command.entry == nil
            && (machine.hasCheckers || hint != .none || unterminated != nil || repeatsOneKey
                || withheldShape != nil)
    }

    private var repeatsOneKey: Bool {
        guard hasSeveralKeys, let keys = keys?.bytes else { return false }
        return keys.allSatisfy { $0 == keys[0] }
    }

    /// Gives the command the cluster's level, and redacts a PIN.
    ///
    /// `flow` is the attempt's, or `nil` while this node cannot tell.
    ///
    /// - Returns: whether the digits may be a PIN, which must not be queued: the caller enters it again instead.
    @discardableResult
    package mutating func prepare(in machine: borrowing StateMachine, flow: FlowDefinition?) -> Bool
    {
        (command.level, command.notDecidedBefore) = (machine.level, nil)
        if flow != nil, let bare = unterminated.take(),
            machine.codeShape(of: command.attempt)?.hasSymbols != true
        {
            (command.digits, command.shape, draw) = (bare.digits, bare.shape, bare.draw)
            if withheldShape != nil { withholdShape() }
        }
        if flow?.kind == .approve, let withheldShape { command.shape = withheldShape }
        command.draw = command.entry == nil ? draw : DrawMatch()
        if let flow, let keys, command.entry == nil {
            command.repeatsFraudKey = flow.repeatsFraudKey(
                keys.bytes,
                code: machine.codeShape(of: command.attempt)
            )
        }
        // No prompt asks for several, so even with `#` they may be the end of a code.
        if command.repeatsFraudKey, terminator == .given { terminator = .unknown }
        recordTerminator()
        return redactPIN(in: machine, flow: flow)
    }

    /// The last step of `prepare`, for a request that has waited since.
    mutating func redactPIN(in machine: borrowing StateMachine, flow: FlowDefinition?) -> Bool {
        guard command.event == .digits else { return false }
        guard command.entry == nil else { return command.entry != .fraudKey }
        // Like a PIN, digits with two meanings must wait for their attempt.
        guard mayBePIN(in: machine, flow: flow) else { return unterminated != nil }
        guard let flow else { return true }
        command.redact(as: keys.map { flow.entry(of: $0.bytes) } ?? .failed)
        command.level = max(command.level, flow.level)
        return command.entry != .fraudKey
    }

    /// Whether the entry needs a checker that this node lacks, and so must not use up a check here.
    func lacksChecker(in machine: borrowing StateMachine) -> Bool {
        guard command.entry == .complete, machine.state(of: command.attempt) == .open,
            let name = machine.flow(of: command.attempt)?.checker
        else { return false }
        return checkers?.contains(name) == false
    }

    /// Makes several fraud keys count unless they may be part of the code: their caller may hang up before a repeat.
    package mutating func giveUpAskingAgain() {
        if terminator == .missing, command.repeatsFraudKey { terminator = .unknown }
        recordTerminator()
    }

    private mutating func recordTerminator() {
        command.terminator = command.entry ?? .fraudKey == .fraudKey ? terminator : .given
    }

    /// The callback as a hold's URL may repeat it.
    package func forHold(in machine: borrowing StateMachine, flow: FlowDefinition?) -> Callback {
        var held = command
        if mayBePIN(in: machine, flow: flow) { held.digits = nil }
        return held
    }

    private func mayBePIN(in machine: borrowing StateMachine, flow: FlowDefinition?) -> Bool {
        if let flow { return flow.checker != nil }
        return hint == .marked || hasSeveralKeys && (hint == .hasChecker || machine.hasCheckers)
    }

    /// The command that records a poll's silence, which tells lost keys from a hang-up; `nil` if there is no need.
    func silence(in machine: borrowing StateMachine) -> Command? {
        guard followsSilence, machine.lineBeforeNewSilence(command) != nil else { return nil }
        var poll = command
        poll.level = machine.level
        return .callback(poll)
    }

    /// The call's current step; `nil` if the attempt is unknown.
    package func pollAnswer(in machine: borrowing StateMachine) -> Answer? {
        machine.pollAnswer(
            for: command.attempt,
            call: command.call,
            isFallback: command.isFallback,
            isEntry: isEmptyEntry
        )
    }
}
