import CallPlayback
import Client
import Configuration
import Providers

/// A call from the phone to a Twilio number whose voice URL is the user's backend.
struct InboundCall {
    private static let (from, to) = ("+12025550101", "+12025550100")

    private let file: ClusterFile
    private let backend: LocalBackend
    private let urls: CallPlayer.URLs

    /// The number's fallback URL and status callback are the fixed URL of the last node.
    init(to voiceURL: String, _ file: ClusterFile, backend: LocalBackend?) throws(CommandFailure) {
        let origin = voiceURL.split(separator: "/", maxSplits: 2).prefix(2).joined(separator: "//")
        let rest = voiceURL.dropFirst(origin.count).prefix { $0 != "#" }
        let voice = CallURL(origin: origin, target: rest.isEmpty ? "/" : String(rest))
        guard let backend, backend.serves(voice), let node = file.nodes.last else {
            throw CommandFailure(
                .usage,
                """
                --inbound must be a URL at http://127.0.0.1:PORT under the local cluster's allowed_targets.
                cluster/up --fresh --backend PORT creates such a cluster, and deletes the old one's data.
                """
            )
        }
        let fixed = "/v1/callbacks/\(TwilioProvider.name)"
        urls = CallPlayer.URLs(
            voice: voice,
            fallback: CallURL(origin: node.public, target: "\(fixed)?fallback=1"),
            status: CallURL(origin: node.public, target: fixed),
            events: ["completed"]
        )
        (self.file, self.backend) = (file, backend)
    }

    /// Returns when the call has ended.
    func play(_ arguments: Arguments, options: CallPlayer.Options) throws(CommandFailure) {
        let caller: any Caller = try arguments.caller() ?? TerminalCaller()
        let id = "CA\(randomHex(bytes: 16))"
        let transcript = CallTranscript(arguments)
        transcript.add(
            CallNote(kind: .rings, who: CallNote.phone, text: "\(Self.from) calls \(Self.to)")
        )
        try CallPlayer(
            platform: TwiMLClient(
                twilio: try file.twilioSecret(),
                from: Self.from,
                to: Self.to,
                direction: "inbound"
            ),
            attempt: "",
            urlToken: "",
            call: id,
            transport: CallTransport(file, note: transcript.add),
            options: options,
            urls: urls,
            backend: backend
        ).play(caller)
        let details = arguments.suggestedCommand("attempt", "find", "--call", id)
        Terminal.print("phone       the call has ended; details: \(details)")
    }
}
