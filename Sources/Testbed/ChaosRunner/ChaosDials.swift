import Pseudorandom
import Chaos
import Client
import HTTP
import Harness
import Reactor
import Relays

/// A client that opens attempts with `dial` and asks for further calls, repeating every request at other nodes.
final class ChaosDials {
    /// Opens a second.
    static let rate = 3
    static let verifiedTarget = "\(ToldState.targetStart)verified/dialled"
    /// With the open's call, this stays within the default of `max_calls`.
    private static let maxKeys = 3
    private static let maxTries = 60

    private let loop: PollLoop
    private let requests: HarnessRequests
    private let carriers: ChaosCarriers
    private let calls: ChaosCalls
    private let client: HarnessClient
    private let nodeCount: Int
    private let seed: UInt64
    private let patience: UInt64
    private var random: RandomStream
    private var attempts: [DialledAttempt] = []
    private var numbers: [String: Int] = [:]
    /// How many idempotency keys each attempt has used.
    private var keyCounts: [Int] = []
    private var problems: [String] = []
    private var isOpening = true
    private var isStopped = false

    /// Begins at once; `patience` is a request's timeout in nanoseconds.
    init(
        _ loop: PollLoop,
        _ cluster: RelayedCluster,
        _ carriers: ChaosCarriers,
        seed: UInt64,
        patience: UInt64,
        avoided: @escaping () -> Int?
    ) throws(CommandFailure) {
        (self.loop, self.carriers, self.seed, self.patience) = (loop, carriers, seed, patience)
        requests = try HarnessRequests(cluster.file)
        calls = try ChaosCalls(loop, cluster, seed: seed, patience: patience)
        client = HarnessClient(loop, addresses: cluster.addresses, limit: 8)
        nodeCount = cluster.count
        random = RandomStream(seed: seed, stream: "dials")
        carriers.placed = { [weak calls] in calls?.ring($0) }
        calls.avoided = avoided
        calls.verified = { [weak self] name in
            if let number = self?.numbers[name] { self?.attempts[number].isVerified = true }
        }
        calls.missed = { [weak self] name in
            guard let self, let number = numbers[name], random.chance(percent: 70) else { return }
            callAgain(number)
        }
        open()
    }

    var history: DialHistory {
        var history = DialHistory()
        (history.attempts, history.requests) = (attempts, carriers.requests)
        history.problems = problems + carriers.problems
        return history
    }

    func stopOpening() { isOpening = false }

    /// Ends the requests and the calls; the carriers go on recording.
    func stop() {
        isStopped = true
        client.abandon()
        calls.stop()
    }

    private func open() {
        guard isOpening else { return }
        let number = attempts.count
        let name = "dialled-\(seed)-\(number)"
        attempts.append(DialledAttempt(name: name))
        keyCounts.append(0)
        numbers[name] = number
        var body = OpenRequest(
            flow: "chaos",
            subject: name,
            challenge: .init(digits: AttemptScript.rightDigits),
            targets: ["verified": Self.verifiedTarget]
        )
        body.dial = .init(to: "+1500\(5_000_000 + number)")
        ask(.open(name, body), key: "", of: number) { [weak self] in
            // An impatient client, whose request meets a dial in any state.
            guard let self, random.chance(percent: 30) else { return }
            loop.after(milliseconds: random.below(2000)) { [weak self] in self?.callAgain(number) }
        }
        loop.after(milliseconds: 1000 / Self.rate) { [weak self] in self?.open() }
    }

    private func callAgain(_ number: Int) {
        guard keyCounts[number] < Self.maxKeys else { return }
        keyCounts[number] += 1
        let key = "again-\(keyCounts[number])"
        ask(.dial(attempts[number].name, key: key), key: key, of: number) {}
    }

    /// Sends a request to one node after another until it is answered, and then once more.
    private func ask<Body>(
        _ endpoint: Endpoint<Body>,
        key: String,
        of number: Int,
        tries: Int = 0,
        answers: Int = 0,
        then: @escaping () -> Void
    ) {
        guard !isStopped, tries < Self.maxTries else { return }
        guard answers < 2 else { return then() }
        let node = (number + tries) % nodeCount
        // It counts from now on, because the run may end before the response.
        let isFirst = attempts[number].asked.insert(key).inserted
        client.send(requests.bytes(endpoint, node: node), to: node, patience: patience) {
            [weak self] end, _, _ in
            guard let self else { return }
            var (isAnswered, hasNoEffect) = (false, false)
            switch end {
            case .notSent: hasNoEffect = true
            case .unanswered: break
            case .answered(let response):
                isAnswered = response.status < 500 && response.status != 408
                hasNoEffect = isAnswered && response.status >= 400
                if !key.isEmpty, let asked: AskedDial = JSON.decode(response.body) {
                    attempts[number].dialNumbers[key] = asked.dial
                }
                // Only the state of the attempt is a reason to refuse another call.
                if hasNoEffect, key.isEmpty || response.status != 409 {
                    problems.append("\(endpoint.target): \(response.problemText)")
                }
            }
            if isFirst, hasNoEffect { attempts[number].asked.remove(key) }
            let answers = answers + (isAnswered ? 1 : 0)
            loop.after(milliseconds: random.below(isAnswered ? 200 : 1000)) { [weak self] in
                self?.ask(
                    endpoint,
                    key: key,
                    of: number,
                    tries: tries + 1,
                    answers: answers,
                    then: then
                )
            }
        }
    }
}
