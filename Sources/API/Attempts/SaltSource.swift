import Digest
import Verification

/// Draws salts in batches, because a call to OpenSSL's generator costs far more than its 16 bytes.
struct SaltSource {
    private var bytes: [UInt8] = []

    mutating func next() -> Salt { Salt(high: word(), low: word()) }

    private mutating func word() -> UInt64 {
        if bytes.isEmpty { bytes = SecureRandom.bytes(4096) }
        defer { bytes.removeLast(8) }
        return bytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
