internal import Digest
internal import Text

/// The idempotency key: what makes two deliveries the same callback (design rule 2).
///
/// Spelt `provider/key/TEXT` for a key the caller chose and `provider/call/CALL/EVENT/SEQUENCE`
/// for a derived one. Provider, escaped call, event and sequence contain no slash and free text
/// comes last, so no two identities share a spelling.
public struct CallbackKey: Hashable, Sendable, CustomStringConvertible {
    package let text: String
    /// Longest key text a caller may choose, in bytes.
    package static let maxChosenLength = 255

    /// A key chosen by the caller (`Idempotency-Key`).
    /// - Returns: `nil` if it is empty, too long, or not printable ASCII.
    package init?(provider: String, chosen: String) {
        guard !chosen.isEmpty, chosen.utf8.count <= CallbackKey.maxChosenLength,
            chosen.utf8.allSatisfy({ (0x20...0x7e).contains($0) })
        else { return nil }
        text = "\(provider)/key/\(chosen)"
    }
    /// A key derived from what the callback says.
    ///
    /// - Precondition: `call` is a valid `CallID`.
    package init(provider: String, call: String, event: EventKind, sequence: UInt64?) {
        let (call, number) = (CallID.escaped(call), sequence.map { String($0) } ?? "-")
        // Interpolation would allocate again for almost every part.
        var bytes: [UInt8] = []
        bytes.reserveCapacity(provider.utf8.count + call.utf8.count + 40)
        bytes.append(utf8: provider)
        bytes.append(utf8: "/call/")
        bytes.append(utf8: call)
        bytes.append(UInt8(ascii: "/"))
        bytes.append(utf8: event.name)
        bytes.append(UInt8(ascii: "/"))
        bytes.append(utf8: number)
        text = String(bounded: bytes)
    }
    /// A key of digits that came without a step to number the try.
    ///
    /// The digits' digest takes the step's place: the same digits again are taken for a retry, other
    /// ones for another try.
    package init(provider: String, call: String, digitsDigest: [UInt8]) {
        let digits = Array("0123456789abcdef".utf8)
        var name: [UInt8] = []
        for byte in digitsDigest.prefix(8) {
            name.append(digits[Int(byte >> 4)])
            name.append(digits[Int(byte & 15)])
        }
        let call = CallID.escaped(call)
        text =
            "\(provider)/call/\(call)/\(EventKind.digits.name)/~\(String(bounded: name))"
    }
    /// A key of an event that has no sequence number, and that a label tells from others of its kind.
    package init(provider: String, call: String, event: EventKind, label: String) {
        text = "\(provider)/call/\(CallID.escaped(call))/\(event.name)/~\(label)"
    }
    /// A key as the log has it.
    package init(logged text: String) { self.text = text }
    /// As log lines and traces show it.
    public var description: String { text }
}
