import CallPlayback
import Client
import Glibc
import Harness
import Providers
import Reactor
import Synchronization
import Verification

/// Plays calls with Twilio's defaults: a timeout of 15 s, one fallback URL, and no other retry.
///
/// Each call has its own thread, since `CallPlayer` blocks.
final class PlainPlatform: Sendable {
    private let file: ClusterFile
    private let client: TwiMLClient
    private let ended = Mutex<[(attempt: String, end: CallStory.End)]>([])

    init(_ file: ClusterFile) throws(CommandFailure) {
        (self.file, client) = (file, TwiMLClient(twilio: try file.twilioSecret()))
    }

    func ring(_ call: ChaosCarriers.Call) throws(SystemError) {
        // Status callbacks delay no call, and a failed one is lost.
        try WorkerThread("a call's statuses") {
            self.report([.initiated, .ringing], of: call)
            sleep(1)
            self.report([.answered], of: call)
        }.detach()
        try WorkerThread("a call") {
            sleep(1)
            self.converse(call)
            self.report([.ended(.completed)], of: call)
        }.detach()
    }

    func takeEnded() -> [(attempt: String, end: CallStory.End)] {
        ended.withLock { exchange(&$0, with: []) }
    }

    private func converse(_ call: ChaosCarriers.Call) {
        let caller = HonestCaller()
        var (lastWords, failure) = ("", String?.none)
        let player = player(of: call, events: []) {
            if $0.kind == .heard { lastWords = $0.text ?? "" }
        }
        do {
            try player.play(caller)
            if !caller.hasPassed { failure = "the caller last heard \"\(lastWords)\"" }
        } catch {
            failure = error.message.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        let end = CallStory.End(
            failure: failure,
            entries: caller.entries,
            longestWait: caller.longestWait
        )
        ended.withLock { $0.append((call.attempt, end)) }
    }

    private func report(_ statuses: [CallStatus], of call: ChaosCarriers.Call) {
        let player = player(of: call, events: ["initiated", "ringing", "answered", "completed"])
        for status in statuses { try? player.report(status: status) }
    }

    private func player(
        of call: ChaosCarriers.Call,
        events: [String],
        note: @escaping (CallNote) -> Void = { _ in }
    ) -> CallPlayer {
        var options = CallTransport.Options()
        options.onlyFallsBack = true
        return CallPlayer(
            platform: client,
            attempt: call.attempt,
            urlToken: "",
            call: call.id,
            transport: CallTransport(file, options: options, note: note),
            options: .init(isLate: false, reorders: false, maxWait: .seconds(30)),
            urls: .init(voice: call.url, fallback: call.fallback, status: call.url, events: events)
        )
    }
}
