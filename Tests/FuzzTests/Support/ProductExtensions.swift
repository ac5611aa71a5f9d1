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

    /// A command that a node proposes is one that all nodes must decode.
    func checkRoundTrip() throws {
        try check((try? Command(decoding: encoded)) == self, "a command decodes to itself")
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
