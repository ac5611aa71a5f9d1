package import Client
package import Configuration
import Providers
import Text
import Verification

/// What `verdict agi` does on a channel.
package struct AGICall {
    /// The log needs the cause, not every node's share of it.
    private static let maxMessageBytes = 900

    private let channel: AGIChannel
    private let settings: Result<AGISettings, CommandFailure>

    /// Bad settings are reported like any other failure, so that the caller hears of it.
    package init(on channel: AGIChannel, settings: Result<AGISettings, CommandFailure>) {
        (self.channel, self.settings) = (channel, settings)
    }

    /// Plays the attempt's documents, and hangs up unless the call goes to a target.
    package func play() -> ExitStatus {
        // An earlier attempt on this channel may have left its own.
        for name in [AsteriskVariable.target, AsteriskVariable.plainTarget] {
            channel.set(name, to: "")
        }
        channel.answer()
        let speech = (try? settings.get())?.speech ?? AGISettings.espeak
        let caller = ChannelCaller(channel, speech: speech)
        defer { if !caller.hasLeft { channel.hangUp() } }
        do {
            try keyExtension()
            if !channel.hasHungUp { try player(onFailure: caller.reassure).play(caller) }
            return .done
        } catch {
            log(error, effect: "is ended")
            caller.apologize()
            return error.status
        }
    }

    private func keyExtension() throws(CommandFailure) {
        let name = AsteriskVariable.extension
        guard !channel.hasHungUp, !channel.value(of: name).isEmpty else { return }
        // A later attempt on this channel must not key it again.
        defer { channel.set(name, to: "") }
        // Asterisk logs an application's arguments, but not what `Exec` expands them to.
        if channel.execute("Exec", "SendDTMF(${\(name)})") { return }
        channel.checkLine()
        guard channel.hasHungUp else {
            throw CommandFailure(.no, "the extension could not be keyed; load app_senddtmf")
        }
    }

    /// Tells Verdict how the call has ended; for the channel's hang-up handler.
    package func reportEnd() -> ExitStatus {
        let end = Self.end(
            state: channel.value(of: "CHANNEL(state)"),
            cause: Int(channel.value(of: "HANGUPCAUSE")) ?? 0
        )
        // A call that has failed has had its line in the log, and its caller must not be kept on a silent line.
        let hasFailed = !channel.value(of: AsteriskVariable.error).isEmpty
        do {
            // Until the end is reported, the person cannot be called again.
            try player(reportsEnd: true, rounds: hasFailed ? 1 : 30).report(end)
            return .done
        } catch {
            if !hasFailed { log(error, effect: "has ended, but that could not be reported") }
            return error.status
        }
    }

    /// Reads a channel's last state and its Q.850 cause.
    private static func end(state: String, cause: Int) -> EndStatus {
        guard state != "Up" else { return .completed }
        return switch cause {
        case 17: .busy
        // Versions differ in the cause that they give when the ring time is over.
        case 0, 16, 19: .noAnswer
        // A trunk that refuses the call gives this cause too, but before any ring.
        case 21 where state == "Ringing": .busy
        default: .failed
        }
    }

    private func player(
        reportsEnd: Bool = false,
        rounds: Int = 3,
        onFailure: @escaping () -> Void = {}
    )
        throws(CommandFailure) -> CallPlayer
    {
        let settings = try settings.get()
        guard let attempt = AttemptID(channel.value(of: AsteriskVariable.attempt)) else {
            throw CommandFailure(.usage, "\(AsteriskVariable.attempt) must hold an attempt's ID")
        }
        let dial = channel.value(of: AsteriskVariable.dial)
        guard dial.utf8.allSatisfy({ $0 == UInt8(ascii: "=") || Token.isValid([$0]) }) else {
            throw CommandFailure(.usage, "\(AsteriskVariable.dial) is not as Verdict has set it")
        }
        let url = CallURL(
            origin: settings.nodes[0],
            target: APIPath.callback(AsteriskProvider.name, attempt.text)
                + (dial.isEmpty ? "" : "?\(dial)")
        )
        var transport = CallTransport.Options()
        (transport.rounds, transport.isPersistent) = (rounds, true)
        transport.timeout = .seconds(AsteriskProvider.maxHoldSeconds + 2)
        // The attempt's expiry ends a wait, and so does the caller.
        var options = CallPlayer.Options(isLate: false, reorders: false, maxWait: .seconds(86_400))
        options.signatureAdvice =
            "; secret must be in the node's providers.asterisk.secrets, and nodes must list its public origin"
        return CallPlayer(
            platform: TwiMLClient(asterisk: settings.secret),
            attempt: attempt.text,
            urlToken: "",
            call: channel.id,
            transport: CallTransport(try ClusterFile(settings), options: transport) {
                if $0.kind == .failure { onFailure() }
            },
            options: options,
            urls: CallPlayer.URLs(
                voice: url,
                fallback: nil,
                status: url,
                events: reportsEnd ? ["completed"] : []
            )
        )
    }

    /// Writes one line to Asterisk's log.
    private func log(_ failure: CommandFailure, effect: String) {
        var cause = failure.message.split(separator: "\n").map { $0.drop { $0 == " " } }
            .joined(separator: "; ")
        if failure.status == .unreachable { cause = "no node can serve it: \(cause)" }
        let line = "verdict agi: call \(channel.id) \(effect): \(cause)"
        let text = String(bounded: line.utf8.prefix(Self.maxMessageBytes))
        channel.set(AsteriskVariable.error, to: text)
        if !channel.execute("Log", "ERROR,\(text)") { Terminal.error(text) }
    }
}
