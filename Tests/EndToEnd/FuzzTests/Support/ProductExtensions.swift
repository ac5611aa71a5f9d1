import HTTP
import Verification

extension Command {
    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        encode(into: &bytes)
        return bytes
    }

    /// Its format version and its tag.
    var kind: [UInt8] { Array(encoded.prefix(2)) }
}

extension Callback {
    /// All nodes must decode what one proposes; its feature level may leave fields out.
    func checkDecodes() throws {
        let bytes = Command.callback(self).encoded
        try check((try? Command(decoding: bytes)) != nil, "a callback's command decodes")
    }
}

extension Headers {
    /// As bytes, because strings with different bytes can be equal.
    var comparable: [[UInt8]] { fields.flatMap { [$0.name.bytes, $0.value.bytes] } }
}

extension StateMachine {
    /// Computes what the API shows of an attempt.
    func readViews(of id: AttemptID) {
        _ = attempt(id)
        _ = timeline(id)
        _ = pollAnswer(for: id)
        _ = evidenceSource(of: id)
    }
}
