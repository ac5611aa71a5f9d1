import Pseudorandom
import CallPlayback
import Chaos
import Client
import HTTP
import Harness
import Providers
import Reactor
import Relays
import Verification

/// Plays the calls that the carriers place: they report to the URL in their request, and follow its documents.
final class ChaosCalls {
    private static let maxTries = 4
    /// Ends a call that is kept on hold.
    private static let maxDocuments = 10

    private let loop: PollLoop
    private let client: HarnessClient
    private let nodes: [ClusterFile.Node]
    private let twilio: TwiMLClient
    private let patience: UInt64
    private var random: RandomStream
    private var isStopped = false
    /// The index of a node that gets no callbacks.
    var avoided: () -> Int? = { nil }
    /// Each gets an attempt's name.
    var verified: (String) -> Void = { _ in }
    var missed: (String) -> Void = { _ in }

    init(_ loop: PollLoop, _ cluster: RelayedCluster, seed: UInt64, patience: UInt64)
        throws(CommandFailure)
    {
        (self.loop, self.patience, nodes) = (loop, patience, cluster.file.nodes)
        client = HarnessClient(loop, addresses: cluster.addresses, limit: 8)
        twilio = TwiMLClient(twilio: try cluster.file.twilioSecret())
        random = RandomStream(seed: seed, stream: "calls")
    }

    func stop() {
        isStopped = true
        client.abandon()
    }

    func ring(_ call: ChaosCarriers.Call) {
        let fate = random.below(100)
        // The rest never report, and leave their attempts to the deadline.
        guard fate < 90 else { return }
        loop.after(milliseconds: random.below(500)) { [weak self] in
            guard fate >= 50 else { return self?.fetch(.first, of: call, at: call.url) ?? () }
            self?.post(.status(.ended(.noAnswer)), of: call, to: call.url) { [weak self] _ in
                self?.missed(call.attempt)
            }
        }
    }

    /// Gets a document and acts on it, as a person who knows the code.
    private func fetch(
        _ kind: CallEvent.Kind,
        of call: ChaosCarriers.Call,
        at url: CallURL,
        count: Int = 1
    ) {
        post(kind, of: call, to: url) { [weak self] body in
            guard let self else { return }
            let steps = body.flatMap { try? self.twilio.document($0, from: url) }?.steps ?? []
            var pause = 0
            var next: (kind: CallEvent.Kind, url: CallURL)?
            for step in steps where next == nil {
                switch step {
                case .pause(let seconds): pause += seconds * 1000
                case .gather(let gather):
                    next = (.gathered(AttemptScript.rightDigits), gather.action.url)
                case .redirect(let link): next = (.redirect, link.url)
                default: break
                }
            }
            if next?.url.text == ChaosDials.verifiedTarget { verified(call.attempt) }
            guard let next, node(of: next.url) != nil, count < Self.maxDocuments else {
                return post(.status(.ended(.completed)), of: call, to: call.url) { _ in }
            }
            loop.after(milliseconds: pause) { [weak self] in
                self?.fetch(next.kind, of: call, at: next.url, count: count + 1)
            }
        }
    }

    /// `nil` for an outcome's target or an extra node, which get no requests.
    private func node(of url: CallURL) -> Int? { nodes.firstIndex { $0.public == url.origin } }

    /// Completes with the body of a successful response, or with `nil` if the callback is lost.
    private func post(
        _ kind: CallEvent.Kind,
        of call: ChaosCarriers.Call,
        to url: CallURL,
        at time: UInt64 = Clock.wallMilliseconds(),
        tries: Int = 1,
        then: @escaping ([UInt8]?) -> Void
    ) {
        guard !isStopped else { return }
        let event = CallEvent(kind: kind, call: call.id, time: time)
        guard tries <= Self.maxTries, let node = node(of: url), node != avoided(),
            let request = twilio.request(for: event, to: CallLink(url), now: time)
        else { return then(nil) }
        client.send(request.http.bytes(host: nodes[node].host), to: node, patience: patience) {
            [weak self] end, _, _ in
            if case .answered(let response) = end, response.status < 300 {
                return then(response.body)
            }
            self?.loop.after(milliseconds: 500) { [weak self] in
                self?.post(kind, of: call, to: url, at: time, tries: tries + 1, then: then)
            }
        }
    }
}
