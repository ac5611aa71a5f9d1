@testable import TestSupport
import Digest
import Raft
import Replica
import Requests
import Testing
import Verification

@Suite("nodes cosign checkpoints and make proofs")
struct EvidenceTests {
    private struct Unexpected: Error { var reply: QueryReply }

    private func keys(_ node: Int) throws -> EvidenceKeys {
        let keys = try [9, node].map {
            try #require(Ed25519.PrivateKey(seed: Array(repeating: UInt8($0), count: 32)))
        }
        return EvidenceKeys(cluster: [keys[0]], node: [keys[1]], region: "region-\(node)")
    }

    private func signing(page: UInt64 = 3, retention: RetentionSettings? = nil) throws -> Cluster {
        let cluster = try Cluster.withFeed(isPaged: true, page: page, retention: retention)
        for node in 0..<3 {
            let keys = try keys(node)
            cluster.with(node) { $0.useEvidenceKeys(keys) }
        }
        let isPublished = cluster.run(atMost: .seconds(10)) {
            (0..<3).allSatisfy { node in cluster.look(node) { $0.machine.cosigners.count } == 3 }
        }
        try #require(isPublished)
        return cluster
    }

    private func ask(_ query: EvidenceQuery, _ cluster: Cluster) throws -> EvidenceReply {
        let reply = try cluster.query(.evidence(query))
        guard case .evidence(let evidence) = reply else { throw Unexpected(reply: reply) }
        return evidence
    }

    private func file(_ number: Int, _ cluster: Cluster) throws -> EvidenceFile {
        let reply = try ask(.file(Example.id("va_\(number)"), flows: .all), cluster)
        guard case .file(let file) = reply else { throw Unexpected(reply: .evidence(reply)) }
        return file
    }

    private func signers(of checkpoint: SignedCheckpoint, _ cluster: Cluster) throws -> [UInt32] {
        let reply = try ask(.keys, cluster)
        guard case .keys(let keys) = reply else { throw Unexpected(reply: .evidence(reply)) }
        let text = keys.map(\.description).joined(separator: "\n")
        return try TrustedKeys(parsing: Array(text.utf8)).verify(checkpoint).map(\.node)
    }

    /// Decides attempts a second apart, and reads each item before it can be forgotten.
    private func fill(_ cluster: Cluster, count: Int) throws -> [FeedItem] {
        try (0..<count).flatMap { number in
            try cluster.decide(number..<number + 1, pause: .seconds(1))
            let range = FeedRange(after: number == 0 ? nil : UInt64(number - 1), limit: 1)
            let reply = try cluster.query(.feed(range))
            guard case .feed(let items, _) = reply else { throw Unexpected(reply: reply) }
            return items
        }
    }

    @Test(
        "all proofs hold over evicted and forgotten pages",
        arguments: [1, 3, 8] as [UInt64],
        [false, true]
    )
    func proofs(page: UInt64, forgets: Bool) throws {
        let retention = RetentionSettings(retentionSeconds: 10, forgetAfterSeconds: 10)
        let cluster = try signing(page: page, retention: forgets ? retention : nil)
        let items = try fill(cluster, count: 21)
        try #require(forgets || cluster.look(1) { $0.machine.unloadedFeedPage(0) != nil } == true)
        var tree = MerkleFrontier()
        let trees = items.map { item in
            tree.append(item.leafHash)
            return tree
        }
        for number in (forgets ? 14 : 0)..<21 {
            let (file, item, old) = (try file(number, cluster), items[number], trees[number])
            #expect(file.checkpoint.head.root == tree.root && file.extra.starts(with: item.leaf))
            let root = Merkle.root(of: item.leafHash, at: file.index, in: 21, proof: file.proof)
            #expect(root == tree.root)
            for new in trees[number...] {
                let reply = try ask(.consistency(from: old.size, to: new.size), cluster)
                guard case .consistency(let proof) = reply else {
                    throw Unexpected(reply: .evidence(reply))
                }
                #expect(
                    Merkle.isConsistent(
                        (old.size, old.root),
                        with: (new.size, new.root),
                        proof: proof
                    )
                )
            }
        }
        #expect(try signers(of: file(20, cluster).checkpoint, cluster).count >= 2)
        guard forgets else { return }
        let reply = try ask(.consistency(from: 1, to: 21), cluster)
        guard case .forgotten = reply else { throw Unexpected(reply: .evidence(reply)) }
    }

    @Test("a cosignature of another root is not counted")
    func diverged() throws {
        let cluster = try signing()
        try cluster.decide(0..<4)
        let head = try file(0, cluster).checkpoint.head
        let other = TreeHead(origin: head.origin, size: 5, root: head.root)
        let wrong = other.cosign(
            with: try keys(0).node[0],
            as: "verdict/test/node-1/region-0",
            at: 1
        )
        var isHeard = false
        cluster.intercept = { from, _, message in
            guard case .cosignature = message else { return message }
            return from == 0 ? .cosignature(wrong.bytes) : isHeard ? message : nil
        }
        try cluster.decide(4..<5)
        let reply = try cluster.query(.evidence(.file(Example.id("va_4"), flows: .all)))
        guard case .unavailable = reply else { throw Unexpected(reply: reply) }
        isHeard = true
        #expect(try signers(of: file(4, cluster).checkpoint, cluster) == [2, 3])
    }

    @Test("an open attempt, another flow's attempt and a node without keys have no evidence")
    func refusals() throws {
        let cluster = try signing()
        try cluster.open(number: 0)
        let id = Example.id("va_0")
        var replies = try [nil, ["other"]].map {
            try ask(.file(id, flows: FlowFilter($0)), cluster)
        }
        cluster.with(1) { $0.useEvidenceKeys(nil) }
        replies.append(try ask(.checkpoint, cluster))
        guard case .notDecided = replies[0], case .forbiddenFlow = replies[1],
            case .obstacle(.noOwnKeys) = replies[2]
        else { throw Unexpected(reply: .evidence(replies[0])) }
    }
}
