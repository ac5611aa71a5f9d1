import CallPlayback
import Client
import Configuration
import ConfigurationIO
import Glibc

/// `verdict agi`: makes Asterisk a voice platform.
package enum AGICommand {
    package static let command = Command(
        name: "agi",
        summary: "play a call on an Asterisk channel, for the dialplan's AGI()",
        details: """
            Speaks the prompts of the attempt in the channel variable VERDICT_ATTEMPT, collects the caller's keys
            and sends them to the nodes. If the call goes to a target, the dialplan goes on with its URL in
            VERDICT_TARGET. Otherwise the call is hung up.

            A failure is written to Asterisk's log, and ends the call after an apology.
            """,
        options: [
            .init(
                name: "--config",
                value: "FILE",
                help: "the nodes, the secret and the speech command"
            ),
            .init(name: "--ended", help: "report the end of the call, from its hang-up handler"),
        ]
    ) { arguments throws(CommandFailure) in
        let path = try arguments.required("--config")
        guard isatty(STDIN_FILENO) == 0 else {
            throw arguments.failure("this command is for Asterisk's AGI(), not for a terminal")
        }
        // They would leave a speech file behind. A hang-up and Asterisk's exit also show on standard input.
        for number in [SIGHUP, SIGTERM] { _ = signal(number, SIG_IGN) }
        let settings = Result { () throws(ConfigurationError) in try AGISettings.load(path) }
        let call = AGICall(
            on: try AGIChannel(),
            settings: settings.mapError { CommandFailure(.usage, "\($0)") }
        )
        return arguments.has("--ended") ? call.reportEnd() : call.play()
    }
}
