@testable import TestSupport
import Digest
import Testing
import Verification

/// The keys of a cluster of three nodes, each of which has rotated its key once.
private enum Signing {
    static let origin = "verdict/test/0000000000000007"

    static func key(_ number: UInt8) throws -> Ed25519.PrivateKey {
        try #require(Ed25519.PrivateKey(seed: Array(repeating: number, count: 32)))
    }

    static func name(_ node: UInt8) -> String { "verdict/test/node-\(node)/region-\(node)" }

    static func lines() throws -> [String] {
        var keys = [VerifierKey(.log, name: origin, try key(0).publicKey.bytes)]
        for number: UInt8 in [1, 2, 3, 11, 12, 13] {
            let bytes = try key(number).publicKey.bytes
            keys.append(VerifierKey(.cosigner, name: name(number % 10), bytes))
        }
        return keys.map(\.description)
    }

    static func trusted(_ lines: [String]? = nil) throws -> TrustedKeys {
        try TrustedKeys(parsing: Array((lines ?? self.lines()).joined(separator: "\n").utf8))
    }

    /// The key `number` belongs to the node `number % 10`.
    static func checkpoint(_ head: TreeHead, by numbers: [UInt8] = [1, 2], at seconds: UInt64 = 99)
        throws -> SignedCheckpoint
    {
        let cosignatures = try numbers.map {
            head.cosign(with: try key($0), as: name($0 % 10), at: seconds)
        }
        return SignedCheckpoint(
            head: head,
            signatures: [head.sign(with: try key(0))] + cosignatures
        )
    }
}

extension Script {
    /// A leaf is only valid with a flow digest of full length.
    fileprivate static let signedFlow = flow(String(repeating: "f", count: 32), .code)

    fileprivate static func withEvidence() -> Script {
        var script = Script.upgraded()
        script.apply(.defineFlow(signedFlow))
        return script
    }

    fileprivate mutating func openSigned(_ number: Int, expiresIn: UInt32 = 600) {
        var open = opening(Script.id(number), flow: Script.signedFlow, expiresIn: expiresIn)
        (open.level, open.salt) = (.two, Salt(high: 1, low: 2))
        open.variables = [Variable(name: "amount", value: "12 €")]
        apply(.open(open))
    }

    /// Verifies attempts at their second guess.
    fileprivate mutating func decide(_ numbers: Range<Int>) {
        for number in numbers {
            openSigned(number)
            guess(Script.wrong, number: number)
            guess(Script.right, number: number)
        }
    }

    fileprivate func evidence(_ number: Int) throws -> EvidenceFile {
        let found = machine.evidenceSource(of: Script.id(number))
        let source = try #require(found)
        let sequence = try #require(source.sequence)
        let items = machine.allFeedItems
        func root(_ range: Range<UInt64>) -> Merkle.Hash {
            var tree = MerkleFrontier()
            for index in range { tree.append(items[Int(index)].leafHash) }
            return tree.root
        }
        let size = UInt64(items.count)
        return EvidenceFile(
            extra: items[Int(sequence)].leaf + source.timeline,
            index: sequence,
            proof: Merkle.inclusionPath(of: sequence, in: size).map(root),
            checkpoint: try Signing.checkpoint(
                TreeHead(origin: Signing.origin, size: size, root: root(0..<size))
            )
        )
    }
}

@Suite("evidence files")
struct EvidenceTests {
    private let keys: TrustedKeys
    private let file: EvidenceFile

    init() throws {
        keys = try Signing.trusted()
        var script = Script.withEvidence()
        script.decide(0..<5)
        file = try script.evidence(2)
    }

    private func verify(_ bytes: [UInt8]) throws(EvidenceError) -> ProvedOutcome {
        try EvidenceFile(parsing: bytes).verify(with: keys)
    }

    private func refusal(_ file: EvidenceFile, with keys: TrustedKeys? = nil) -> String {
        do {
            _ = try EvidenceFile(parsing: file.bytes).verify(with: keys ?? self.keys)
            return "accepted"
        } catch {
            return error.description
        }
    }

    private func signed(by numbers: [UInt8], at seconds: UInt64 = 99) throws -> EvidenceFile {
        var copy = file
        copy.checkpoint = try Signing.checkpoint(file.checkpoint.head, by: numbers, at: seconds)
        return copy
    }

    @Test(
        "a declined call has a status that all verifiers know, which no late ring changes",
        arguments: [FeatureLevel.seven, .newest],
        [true, false]
    )
    func declined(level: FeatureLevel, hasRung: Bool) throws {
        var script = Script.withEvidence()
        script.activate(level)
        var open = script.opening(Script.id(0), flow: Script.signedFlow)
        open.level = level
        script.apply(.open(open))
        let ring = script.callback(.ringing, attempt: open.attempt, call: "CA0")
        script.send(script.callback(.ended, attempt: open.attempt, call: "CA0", status: .declined))
        if hasRung { script.send(ring) }
        script.guess(Script.right, number: 0)
        script.send(ring)
        let status = try verify(script.evidence(0).bytes).timeline?.callbacks.first?.status
        #expect(status == (level == .seven ? .declined : hasRung ? .busy : .failed))
    }

    @Test("a leaf has no state that a released verifier would refuse")
    func states() {
        #expect((0...UInt8.max).filter { AttemptState(rawValue: $0) != nil } == Array(0...6))
    }

    @Test("a file proves the outcome, the deciding callback and the signers")
    func proves() throws {
        let proved = try verify(file.bytes)
        #expect(proved.leaf.attempt == Script.id(2) && proved.leaf.state == .verified)
        #expect(proved.timeline?.subject == "user-8472")
        #expect(proved.timeline?.variables.map(\.value) == ["12 €"])
        #expect(proved.timeline?.callbacks.count == 2)
        #expect(proved.decidingCallback == proved.timeline?.callbacks.last)
        #expect(proved.decidingCallback?.call == "CA1")
        #expect(proved.signers.map(\.region) == ["region-1", "region-2"])
        #expect(proved.signers.map(\.signedAt.milliseconds) == [99_000, 99_000])
    }

    @Test("no changed byte alters what is proved", arguments: [UInt64(1)])
    func everyByte(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let bytes = file.bytes
        let proved = try verify(bytes)
        for position in bytes.indices {
            // The lowest bit mostly keeps base64 valid, so the change gets past the parser.
            for mask in [1, UInt8.random(in: 2...255, using: &random)] {
                var changed = bytes
                changed[position] ^= mask
                #expect((try? verify(changed)) ?? proved == proved, "byte \(position) ^ \(mask)")
            }
        }
    }

    @Test("a truncated or oversized file is refused")
    func size() {
        let bytes = file.bytes
        for length in bytes.indices {
            #expect(throws: EvidenceError.self) { try verify(Array(bytes[..<length])) }
        }
        var large = file
        large.extra += Array(repeating: 0, count: EvidenceFile.maxBytes)
        #expect(refusal(large).hasPrefix("format: the file has more than"))
        let padding = [String(repeating: "#", count: TrustedKeys.maxBytes)]
        #expect(throws: EvidenceError.self) { try Signing.trusted(Signing.lines() + padding) }
    }

    @Test("a refusal names the part that was changed")
    func parts() {
        var (proof, timeline, index) = (file, file, file)
        proof.proof[0][0] ^= 1
        timeline.extra[file.extra.count - 1] ^= 1
        index.index += 1
        #expect(refusal(proof).hasPrefix("inclusion proof:"))
        #expect(refusal(timeline).hasPrefix("timeline:"))
        #expect(refusal(index).hasPrefix("outcome:"))
    }

    @Test("the cluster and a majority of distinct, known nodes must sign")
    func signatures() throws {
        #expect(refusal(try signed(by: [11, 3])) == "accepted")
        #expect(refusal(try signed(by: [1, 2], at: .max)) == "accepted")
        #expect(refusal(try signed(by: [1, 22])).contains("a signature has an unknown key"))
        #expect(refusal(try signed(by: [1])).contains("too few cosignatures: 1 of 3"))
        #expect(refusal(try signed(by: [1, 1])).contains("1 of 3"))
        #expect(refusal(try signed(by: [1, 11])).contains("1 of 3"))
        var unsigned = file
        unsigned.checkpoint.signatures.removeFirst()
        #expect(refusal(unsigned).hasSuffix("the cluster's signature is missing"))
        let nodesOnly = try Signing.trusted(Array(Signing.lines().dropFirst()))
        #expect(refusal(file, with: nodesOnly).contains("no key is known for the origin"))
        var all = keys
        all.quorum = 3
        #expect(refusal(file, with: all).contains("2 of 3 nodes signed, and 3 must"))
    }

    @Test("signatures of unknown keys, and repeated ones, are ignored")
    func witnesses() throws {
        var witnessed = file
        witnessed.checkpoint.signatures += [
            NoteSignature(name: "witness.example/w1", bytes: Array(repeating: 7, count: 76)),
            NoteSignature(name: "zeuge.example/köln", bytes: Array(repeating: 8, count: 2432)),
            file.checkpoint.signatures[1],
        ]
        #expect(try verify(witnessed.bytes) == verify(file.bytes))
    }

    @Test("callbacks after the decision change nothing", .inMemoryAndPaged)
    func later() throws {
        var script = Script.withEvidence()
        script.decide(1..<2)
        let before = try script.evidence(1)
        script.ended()
        script.cancel()
        #expect(try script.evidence(1) == before)
    }

    @Test("a deadline decides, also at the entry of a late callback", .inMemoryAndPaged)
    func deadline() throws {
        var script = Script.withEvidence()
        for number in 1...2 { script.openSigned(number, expiresIn: 5) }
        script.answered()
        script.advance(seconds: 60)
        script.guess(Script.right, number: 1)
        for (number, events) in [(1, [EventKind.answered]), (2, [])] {
            let proved = try verify(script.evidence(number).bytes)
            #expect(proved.leaf.state == .expired && proved.decidingCallback == nil)
            #expect(proved.timeline?.callbacks.map(\.event) == events)
        }
    }

    @Test("once the details are removed, a file proves only the outcome", .inMemoryAndPaged)
    func detailsRemoved() throws {
        var script = Script.withEvidence()
        script.decide(0..<4)
        let before = try verify(script.evidence(1).bytes)
        script.advance(seconds: 10)
        script.keep(details: 1, outcomes: nil)
        let after = try verify(script.evidence(1).bytes)
        #expect(after.leaf == before.leaf && after.timeline == nil)
    }

    @Test("a file has no part of a digest of digits, and no key that could hold one")
    func noDigits() throws {
        for digest in [Script.right, Script.wrong] {
            #expect(!file.extra.contains(digest.prefix(4)))
        }
        #expect(try verify(file.bytes).timeline?.callbacks.map(\.key) == [nil, nil])
    }

    @Test("a node's public keys survive encoding, and a restore drops them")
    func command() throws {
        let key = try Signing.key(1).publicKey.bytes
        for count in [0, 1, Cosigner.maxKeys, Cosigner.maxKeys + 1] {
            let keys = Array(repeating: key, count: count)
            let command = Command.cosigner(Cosigner(node: .max, region: "eu-west", keys: keys))
            var bytes: [UInt8] = []
            command.encode(into: &bytes)
            #expect((try? Command(decoding: bytes)) == (count > Cosigner.maxKeys ? nil : command))
            #expect(try Command(decoding: Command.forgettingAdmission(bytes)) == .tick)
            for length in bytes.indices {
                #expect(throws: CommandDecodeError.self) { try Command(decoding: bytes[..<length]) }
            }
        }
    }
}
