import Chaos
import Client
import Digest
import HTTP
import Harness
import Reactor
import Relays
import Verification

/// Exports the evidence of recent outcomes during a run, from one node after another.
final class ChaosEvidence {
    private let loop: PollLoop
    private let requests: HarnessRequests
    private let client: HarnessClient
    private let nodeCount: Int
    private let newest: () -> ObservedItem?
    /// One for each set of voters, oldest first.
    private var keyFiles: [[UInt8]] = []
    /// `keyFiles` is how many were known at the time.
    private var exports: [(item: ObservedItem, response: Response, keyFiles: Int)] = []
    private var turn = 0
    private var isStopped = false

    init(
        _ loop: PollLoop,
        _ requests: HarnessRequests,
        addresses: [ResolvedAddress],
        newest: @escaping () -> ObservedItem?
    ) {
        (self.loop, self.requests, self.newest) = (loop, requests, newest)
        client = HarnessClient(loop, addresses: addresses, limit: 1)
        nodeCount = addresses.count
        ask()
    }

    /// The keys are fetched before the faults, as a verifier gets them before a dispute.
    var hasKeys: Bool { !keyFiles.isEmpty }
    var count: Int { exports.count }

    /// Adds the keys file that an operator hands out after a change of members.
    func trust(_ keys: [UInt8]) { keyFiles.append(keys) }

    func stop() {
        isStopped = true
        client.abandon()
    }

    /// Verifies the files; it needs no node.
    func verify() -> [ObservedEvidence] {
        exports.map { item, response, known in
            // A node may lag behind a change of members, or be one change ahead of the keys files.
            let problems = keyFiles.prefix(known + 1).map { problem(with: response, of: item, $0) }
            return ObservedEvidence(
                item: item,
                problem: problems.contains(nil) ? nil : problems[known - 1]
            )
        }
    }

    private func problem(with response: Response, of item: ObservedItem, _ keys: [UInt8]) -> String?
    {
        guard response.status == 200 else { return response.problemText }
        do {
            let file = try EvidenceFile(parsing: response.body)
            let proved = try file.verify(with: TrustedKeys(parsing: keys))
            guard proved.timeline != nil else { return "the file has no timeline" }
            return proved.leaf == Base64.decode(item.leaf).flatMap { OutcomeLeaf($0) }
                ? nil : "the file proves another outcome"
        } catch {
            return "\(error)"
        }
    }

    private func ask() {
        guard !isStopped else { return }
        let item = hasKeys ? newest() : nil
        guard !hasKeys || item != nil && item != exports.last?.item else { return askLater() }
        turn += 1
        let node = turn % nodeCount
        let endpoint: Endpoint<Void> = item.map { .evidence($0.attempt) } ?? .evidenceKeys()
        client.send(endpoint, to: node, requests, patience: 1_000_000_000) { [weak self] reply, _ in
            guard let self else { return }
            self.askLater()
            guard let response = reply?.response, response.status < 500 else { return }
            if let item {
                self.exports.append((item, response, self.keyFiles.count))
            } else if response.status == 200 {
                self.trust(response.body)
            }
        }
    }

    private func askLater() { loop.after(milliseconds: 200) { [weak self] in self?.ask() } }
}
