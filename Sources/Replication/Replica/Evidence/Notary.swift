internal import Digest
internal import Raft
internal import Verification

/// Collects a majority's cosignatures of the feed's tree when a client needs them, and cosigns for peers.
///
/// A node signs only a root that it has computed from its own applied entries. Nothing here goes through the log, apart
/// from the public keys, so no decision waits for a signature.
struct Notary {
    private struct Waiter {
        var context: UInt64
        var size: UInt64
        var deadline: Instant
    }

    /// A checkpoint that this node has asked its peers to cosign.
    private struct Round {
        var checkpoint: SignedCheckpoint
        var signers: [NodeID] = []
        var askAt: Instant
    }

    /// Bounds the signing that clients can cause.
    private static let roundInterval = Duration.milliseconds(50)
    private static let retryInterval = Duration.milliseconds(200)

    private let node: NodeID
    private let cluster: String
    private(set) var keys: EvidenceKeys?
    private var ownCosigner: Cosigner?
    /// The proposer's number of this node's keys, while they are on their way into the log.
    private var publication: UInt64?
    /// The voters for which `round` and `newest` hold.
    private var voters: [NodeID] = []
    private var round: Round?
    private var nextRoundAt = Instant(nanoseconds: 0)
    private var newest: SignedCheckpoint?
    private var waiters: [Waiter] = []
    /// The newest request of each peer, until this node's feed is that long.
    private var requests: [(peer: NodeID, size: UInt64)] = []

    init(node: NodeID, cluster: String) { (self.node, self.cluster) = (node, cluster) }

    var waitingCount: Int { waiters.count }
    var isIdle: Bool { waiters.isEmpty && requests.isEmpty }

    /// The newest checkpoint that a majority of these voters has signed.
    func checkpoint(of voters: [NodeID]) -> SignedCheckpoint? {
        voters == self.voters ? newest : nil
    }

    // MARK: Keys

    mutating func use(_ keys: EvidenceKeys?) {
        self.keys = keys
        ownCosigner = keys.map {
            Cosigner(node: node.number, region: $0.region, keys: $0.node.map(\.publicKey.bytes))
        }
        (round, newest) = (nil, nil)
    }

    func isPublished(in machine: borrowing StateMachine) -> Bool {
        machine.cosigner(node.number) == ownCosigner
    }

    /// Proposes this node's public keys if the state has others.
    mutating func publish(
        in machine: borrowing StateMachine,
        through proposer: inout Proposer,
        at now: Instant
    ) {
        guard publication == nil, !isPublished(in: machine) else { return }
        let none = Cosigner(node: node.number, region: "none", keys: [])
        publication = proposer.enqueue(.cosigner(ownCosigner ?? none), at: now)
    }

    /// - Returns: the proposer's number of a publication that is now finished.
    mutating func applied(_ cosigner: Cosigner) -> UInt64? {
        // Its signature may be by a key that is no longer listed.
        (round, newest) = (nil, nil)
        return cosigner.node == node.number ? publication.take() : nil
    }

    // MARK: Signing

    mutating func wait(context: UInt64, forSize size: UInt64, until deadline: Instant) {
        waiters.append(Waiter(context: context, size: size, deadline: deadline))
    }

    mutating func endWaits(by end: Instant, of isChosen: (_ context: UInt64) -> Bool) {
        for at in waiters.indices where isChosen(waiters[at].context) {
            waiters[at].deadline = min(waiters[at].deadline, end)
        }
    }

    mutating func received(requestFor size: UInt64, from peer: NodeID) {
        requests.removeAll { $0.peer == peer }
        requests.append((peer, size))
    }

    /// Takes a peer's cosignature if it holds for the root that this node has computed.
    mutating func received(
        _ signature: [UInt8],
        from peer: NodeID,
        _ machine: borrowing StateMachine
    ) {
        guard var round, voters.contains(peer), !round.signers.contains(peer),
            let keys = machine.cosigner(peer.number)?.verifierKeys(cluster: cluster),
            let name = keys.first?.name
        else { return }
        let line = NoteSignature(name: name, bytes: signature)
        guard keys.contains(where: { round.checkpoint.head.isSigned(line, by: $0) }) else { return }
        round.signers.append(peer)
        round.checkpoint.signatures.append(line)
        self.round = round
        if round.signers.count > voters.count / 2 { newest = round.checkpoint }
    }

    /// Answers peers and collects signatures for the waiting clients; call it only while the state is trusted.
    ///
    /// - Returns: the feed pages that have to be loaded first.
    mutating func sign(
        _ machine: borrowing StateMachine,
        voters: [NodeID],
        at now: Instant,
        wall: WallTime,
        into output: inout ReplicaOutput
    ) -> [RecordKey] {
        if voters != self.voters { (self.voters, round, newest) = (voters, nil, nil) }
        var needed: [RecordKey] = []
        for (peer, size) in requests where size <= machine.feed.count {
            var scan = SubtreeScan(rootOf: size)
            let step = scan.run(machine)
            if case .needs(let key) = step {
                needed.append(key)
                continue
            }
            requests.removeAll { $0.peer == peer }
            if let head = head(step, size, machine), let line = cosign(head, at: wall) {
                output.send(.cosignature(line.bytes), to: peer)
            }
        }
        guard waiters.contains(where: { !covers($0.size) }) else { return needed }
        // A round that is under way is finished first: new clients must not keep superseding it.
        if round == nil || round?.checkpoint == newest, nextRoundAt <= now {
            beginRound(machine, at: now, wall: wall)
        }
        guard let asking = round, asking.checkpoint != newest, asking.askAt <= now else {
            return needed
        }
        round?.askAt = now.advanced(by: Notary.retryInterval)
        for peer in voters where peer != node && !asking.signers.contains(peer) {
            output.send(.cosignRequest(size: asking.checkpoint.head.size), to: peer)
        }
        return needed
    }

    /// Tells the clients whose checkpoint is signed, or whose time is over.
    mutating func complete(isServing: Bool, at now: Instant, into output: inout ReplicaOutput) {
        var left: [Waiter] = []
        for waiter in waiters {
            guard !isServing || covers(waiter.size) || waiter.deadline <= now else {
                left.append(waiter)
                continue
            }
            let isReady = isServing && covers(waiter.size)
            output.loaded.append(LoadCompletion(context: waiter.context, isReady: isReady))
        }
        waiters = left
        // Its pages may be forgotten before anybody asks again.
        if waiters.isEmpty, round?.checkpoint != newest { round = nil }
    }

    private func covers(_ size: UInt64) -> Bool { newest.map { $0.head.size >= size } ?? false }

    private mutating func beginRound(
        _ machine: borrowing StateMachine,
        at now: Instant,
        wall: WallTime
    ) {
        var scan = SubtreeScan(rootOf: machine.feed.count)
        guard let key = keys?.cluster.first,
            let head = head(scan.run(machine), machine.feed.count, machine)
        else { return }
        nextRoundAt = now.advanced(by: Notary.roundInterval)
        let checkpoint = SignedCheckpoint(head: head, signatures: [head.sign(with: key)])
        round = Round(checkpoint: checkpoint, askAt: now)
        if let own = cosign(head, at: wall) { received(own.bytes, from: node, machine) }
    }

    private func head(_ step: SubtreeScan.Step, _ size: UInt64, _ machine: borrowing StateMachine)
        -> TreeHead?
    {
        guard case .done(let roots) = step, machine.feed.origin != nil else { return nil }
        return TreeHead(
            origin: machine.feed.originText(cluster: cluster),
            size: size,
            root: roots[0]
        )
    }

    private func cosign(_ head: TreeHead, at wall: WallTime) -> NoteSignature? {
        guard let key = keys?.node.first,
            let name = ownCosigner?.verifierKeys(cluster: cluster).first?.name
        else { return nil }
        return head.cosign(with: key, as: name, at: wall.milliseconds / 1000)
    }
}
