import Verification

/// Draws salts in batches, because a call to OpenSSL's generator costs far more than its 16 bytes.
struct SaltSource {
    private let random: (_ count: Int) -> [UInt8]
    private var bytes: [UInt8] = []

    init(_ random: @escaping (Int) -> [UInt8]) { self.random = random }

    mutating func next() -> Salt { Salt(high: word(), low: word()) }

    private mutating func word() -> UInt64 {
        if bytes.isEmpty { bytes = random(4096) }
        defer { bytes.removeLast(8) }
        return bytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
