import Client
import FoundationEssentials
import Verification

extension TrustedKeys {
    /// Reads a file or a pipe of keys as UTF-8, without the byte order mark that editors may add.
    static func text(at path: String) throws(CommandFailure) -> [UInt8] {
        let bytes = try contents(of: path, limit: maxBytes)
        // The parser names the limit.
        guard bytes.count <= maxBytes else { return bytes }
        guard let text = String(bytes: bytes, encoding: .utf8) else {
            throw CommandFailure(.usage, "\(path): cannot be read as text; save it as UTF-8")
        }
        return Array(text.utf8)
    }
}
