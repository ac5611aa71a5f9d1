import CallPlayback
import Client
import Glibc

/// The phone's part in `verdict call --dial`.
struct DialledCall {
    private let attempt: String
    private let options: CallPlayer.Options
    /// `nil` if `verdict phone` is running.
    private let line: PhoneLine?

    var ringsElsewhere: Bool { line == nil }

    /// Starts a phone unless one is running, and waits its turn behind other such commands.
    init(_ attempt: String, _ file: ClusterFile, at path: String, options: CallPlayer.Options)
        throws(CommandFailure)
    {
        (self.attempt, self.options) = (attempt, options)
        let deadline = ContinuousClock.now + options.maxWait
        // A phone that is just exiting does not answer either.
        var unknownAnswers = 0
        while unknownAnswers < 3, ContinuousClock.now < deadline {
            if let own = try PhoneLine(file, at: path, onlyAttempt: attempt) {
                line = own
                return
            }
            switch try PhoneLine.occupant(for: file) {
            case .phone:
                line = nil
                return
            case .singleCall: unknownAnswers = 0
            case .unknown: unknownAnswers += 1
            }
            usleep(100_000)
        }
        throw CommandFailure(
            .no,
            "the phone's address \(file.phone?.api ?? "") is in use by another program; stop that first"
        )
    }

    /// Plays the call when it comes, or waits for the outcome of one that rings elsewhere.
    ///
    /// - Returns: the call's ID; `nil` if none was placed.
    func follow(_ caller: any Caller, _ backend: CallBackend) throws(CommandFailure) -> String? {
        let deadline = ContinuousClock.now + options.maxWait
        while true {
            if let call = line?.nextCall() {
                try call.play(caller, over: backend.transport, options: options)
                return call.id
            }
            let state = try backend.state(of: attempt)
            if state.terminal == true || ContinuousClock.now > deadline {
                if let dial = state.dials?.last, dial.call == nil {
                    Terminal.error("No call arrived. Dial \(dial.summary).")
                }
                return state.dials?.last?.call
            }
            if ringsElsewhere { usleep(200_000) }
        }
    }
}
