package import Digest
import Text

/// Why evidence or a checkpoint is refused; the text never quotes the input.
package struct EvidenceError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Part: String, Sendable {
        case keys, format, signatures
        case inclusion = "inclusion proof"
        case outcome, timeline
    }

    package var part: Part
    package var reason: String

    init(_ part: Part, _ reason: String) { (self.part, self.reason) = (part, reason) }

    package var description: String { "\(part.rawValue): \(reason)" }
}

/// A public key in the form of c2sp.org/signed-note.
package struct VerifierKey: Hashable, Sendable, CustomStringConvertible {
    package enum Kind: UInt8, Sendable {
        /// Signs a checkpoint's text.
        case log = 1
        /// Signs a time and the text (c2sp.org/tlog-cosignature).
        case cosigner = 4
    }

    package let kind: Kind
    package let name: String
    let key: [UInt8]
    let id: [UInt8]

    package init(_ kind: Kind, name: String, _ key: [UInt8]) {
        (self.kind, self.name, self.key) = (kind, name, key)
        id = Array(SHA256.hash(of: name.utf8 + [0x0a, kind.rawValue] + key).prefix(4))
    }

    init?(line: ArraySlice<UInt8>) {
        // Base64 has plus signs too.
        let parts = line.split(separator: 0x2b, maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, let name = String(name: parts[0]),
            let bytes = Base64.decode(parts[2]), bytes.count == 1 + Ed25519.keyByteCount,
            let kind = Kind(rawValue: bytes[0])
        else { return nil }
        self.init(kind, name: name, Array(bytes.dropFirst()))
        guard Hex.decode(parts[1]) == id else { return nil }
    }

    package var description: String {
        "\(name)+\(Hex.string(id))+\(Base64.string([kind.rawValue] + key))"
    }
}

/// The feed's Merkle tree at one size: the text of a checkpoint (c2sp.org/tlog-checkpoint).
package struct TreeHead: Hashable, Sendable {
    package var origin: String
    package var size: UInt64
    package var root: Merkle.Hash

    package init(origin: String, size: UInt64, root: Merkle.Hash) {
        (self.origin, self.size, self.root) = (origin, size, root)
    }

    var text: [UInt8] { Array("\(origin)\n\(size)\n\(Base64.string(root))\n".utf8) }

    private func message(cosignedAt seconds: UInt64) -> [UInt8] {
        "cosignature/v1\ntime \(seconds)\n".utf8 + text
    }

    /// The log's signature, whose key is named like the origin.
    package func sign(with key: Ed25519.PrivateKey) -> NoteSignature {
        let id = VerifierKey(.log, name: origin, key.publicKey.bytes).id
        return NoteSignature(name: origin, bytes: id + key.sign(text))
    }

    package func cosign(with key: Ed25519.PrivateKey, as name: String, at seconds: UInt64)
        -> NoteSignature
    {
        var bytes = VerifierKey(.cosigner, name: name, key.publicKey.bytes).id
        bytes.append(fixed: seconds.byteSwapped)
        return NoteSignature(name: name, bytes: bytes + key.sign(message(cosignedAt: seconds)))
    }

    package func isSigned(_ signature: NoteSignature, by key: VerifierKey) -> Bool {
        guard signature.names(key), let verifier = Ed25519.PublicKey(bytes: key.key) else {
            return false
        }
        let rest = signature.bytes.dropFirst(key.id.count)
        guard key.kind == .cosigner else { return verifier.isValid(Array(rest), for: text) }
        return verifier.isValid(
            Array(rest.dropFirst(8)),
            for: message(cosignedAt: signature.seconds)
        )
    }
}

package struct NoteSignature: Hashable, Sendable {
    package var name: String
    /// The key's ID, for a cosignature its time, and the signature.
    package var bytes: [UInt8]

    package init(name: String, bytes: [UInt8]) { (self.name, self.bytes) = (name, bytes) }

    /// A cosignature's Unix time.
    var seconds: UInt64 { bytes.dropFirst(4).prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }

    func names(_ key: VerifierKey) -> Bool { name == key.name && bytes.starts(with: key.id) }
}

/// A tree head with its signatures, as a signed note.
package struct SignedCheckpoint: Hashable, Sendable {
    private static let maxSignatures = 64
    private static let dash = Array("— ".utf8)

    package var head: TreeHead
    package var signatures: [NoteSignature]

    package init(head: TreeHead, signatures: [NoteSignature]) {
        (self.head, self.signatures) = (head, signatures)
    }

    package var bytes: [UInt8] {
        signatures.reduce(head.text + [0x0a]) {
            $0 + SignedCheckpoint.dash + "\($1.name) \(Base64.string($1.bytes))\n".utf8
        }
    }

    /// Parses a note without checking its signatures.
    package init(parsing bytes: ArraySlice<UInt8>) throws(EvidenceError) {
        let lines = bytes.lines
        guard lines.count >= 6, lines[3].isEmpty, lines.last?.isEmpty == true else {
            throw EvidenceError(.format, "the checkpoint is cut short, or is no signed note")
        }
        guard let origin = String(name: lines[0]), let size = UInt64(decimal: lines[1]),
            let root = Base64.decode(lines[2]), root.count == SHA256.byteCount
        else { throw EvidenceError(.format, "the checkpoint's origin, size or root is not valid") }
        guard lines.count - 5 <= SignedCheckpoint.maxSignatures else {
            throw EvidenceError(.format, "the checkpoint has too many signatures")
        }
        self.init(head: TreeHead(origin: origin, size: size, root: root), signatures: [])
        for line in lines[4...].dropLast() {
            let words = line.dropFirst(SignedCheckpoint.dash.count)
                .split(separator: 0x20, omittingEmptySubsequences: false)
            guard line.starts(with: SignedCheckpoint.dash), words.count == 2,
                !words[0].isEmpty, let name = String(boundedIfUTF8: words[0]),
                let signature = Base64.decode(words[1])
            else { throw EvidenceError(.format, "signature \(signatures.count + 1) is not valid") }
            signatures.append(NoteSignature(name: name, bytes: signature))
        }
    }
}

extension ArraySlice<UInt8> {
    /// Text that ends with a line feed has an empty last line.
    var lines: [ArraySlice<UInt8>] { split(separator: 0x0a, omittingEmptySubsequences: false) }
}

extension String {
    /// A key's name or an origin; only visible ASCII, so that it is safe to print.
    fileprivate init?(name bytes: ArraySlice<UInt8>) {
        guard CallID.isValid(bytes) else { return nil }
        self.init(bounded: bytes)
    }
}

extension UInt64 {
    /// A number in its only spelling: no sign and no leading zero.
    init?(decimal bytes: ArraySlice<UInt8>) {
        guard bytes.count <= 20, let number = UInt64(String(bounded: bytes)),
            String(number).utf8.elementsEqual(bytes)
        else { return nil }
        self = number
    }
}
