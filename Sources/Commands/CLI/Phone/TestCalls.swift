import Verification
import CallPlayback
import Client
import Configuration
import Reactor
import Synchronization

/// Plays each call to a test number on its own thread, so that none waits for another or for the keyboard.
final class TestCalls: Sendable {
    private static let maxInFlight = 256

    private let directory: String
    private let options: CallPlayer.Options
    private let counts = Mutex((started: 0, ended: 0, failed: 0))

    init(_ cluster: LocalCluster, options: CallPlayer.Options) {
        (directory, self.options) = (cluster.directory, options)
    }

    var ended: Int { counts.withLock { $0.ended } }
    var hasFailed: Bool { counts.withLock { $0.failed > 0 } }

    /// Returns false if there is no room for the call.
    func start(_ call: PlacedCall, at number: TestNumber) -> Bool {
        counts.withLock { counts in
            guard counts.started - counts.ended < Self.maxInFlight else { return false }
            do {
                try WorkerThread("a test call's thread") { self.run(call, number) }.detach()
            } catch { return false }
            counts.started += 1
            return true
        }
    }

    private func run(_ call: PlacedCall, _ number: TestNumber) {
        do {
            try play(call, number)
            Terminal.print(
                "phone       test number \(call.to) has played its part in \(call.attempt)"
            )
        } catch {
            Terminal.error("The call to \(call.to) for \(call.attempt) broke off: \(error.message)")
            counts.withLock { $0.failed += 1 }
        }
        counts.withLock { $0.ended += 1 }
    }

    private func play(_ call: PlacedCall, _ number: TestNumber) throws(CommandFailure) {
        let cluster = LocalCluster(directory: directory)
        let backend = CallBackend(transport: CallTransport(call.file) { _ in })
        let player = try call.player(
            over: backend.transport,
            options: options,
            backend: cluster.backend(of: call.file)
        )
        if number == .busy || number == .noAnswer {
            return try player.playUnanswered(number == .busy ? .busy : .noAnswer)
        }
        // This refuses a cluster that is not local, where the phone must report no outcome.
        let flows = try cluster.flows(of: call.file) + [CarrierTestFlow.settings]
        let name = try backend.state(of: call.attempt).flow
        guard let flow = flows.first(where: { $0.name == name }) else {
            throw CommandFailure(.no, "the first node's configuration lacks the flow \(name ?? "")")
        }
        try player.play(TestCaller(number, on: call, in: flow.definition, backend: backend))
    }
}
