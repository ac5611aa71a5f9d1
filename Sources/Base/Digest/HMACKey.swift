private import COpenSSL
private import Synchronization

/// A key for HMAC (RFC 2104), prepared once so that authenticating a small message is fast.
///
/// OpenSSL 3 looks an algorithm up by name and hashes the padded key on every one-shot `HMAC()`.
/// Here the context is made and keyed once; each message only starts it again. Copies share the
/// context, and the lock around it is what makes that sound across threads.
package struct HMACKey: Sendable {
    package enum Algorithm: Hashable, Sendable {
        case sha1
        case sha256

        /// Length of a code, in bytes.
        package var byteCount: Int { self == .sha1 ? 20 : 32 }
    }

    package let algorithm: Algorithm
    private let context: KeyedContext

    /// Prepares a key of any length, but a strict FIPS provider needs at least 14 bytes.
    package init(algorithm: Algorithm, key: [UInt8]) {
        self.algorithm = algorithm
        context = KeyedContext(algorithm: algorithm, key: key)
    }

    package func authenticate(_ bytes: [UInt8]) -> [UInt8] { unsafe authenticate(bytes.span.bytes) }

    package func authenticate(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        unsafe authenticate(bytes.span.bytes)
    }

    package func authenticate(_ bytes: RawSpan) -> [UInt8] {
        unsafe bytes.withUnsafeBytes { input in
            unsafe context.authenticate(input, byteCount: algorithm.byteCount)
        }
    }

    /// Whether `mac` is the code of the message; takes the same time wherever they differ.
    package func isValid(_ mac: [UInt8], for bytes: [UInt8]) -> Bool {
        constantTimeEqual(mac, authenticate(bytes))
    }

    package func isValid(_ mac: [UInt8], for bytes: ArraySlice<UInt8>) -> Bool {
        constantTimeEqual(mac, authenticate(bytes))
    }
}

extension HMACKey {
    /// Whether the loaded OpenSSL computes known answers, also when a key is used again.
    ///
    /// The answers are test case 1 of RFC 2202 and of RFC 4231, whose key is long enough for FIPS.
    static func passesSelfTest() -> Bool {
        let answers: [(Algorithm, String)] = [
            (.sha1, "b617318655057264e28bc0b6fb378c8ef146be00"),
            (.sha256, "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7"),
        ]
        let message = Array("Hi There".utf8)
        return answers.allSatisfy { algorithm, answer in
            let key = HMACKey(algorithm: algorithm, key: [UInt8](repeating: 0x0b, count: 20))
            return (1...2).allSatisfy { _ in Hex.string(key.authenticate(message)) == answer }
        }
    }
}

extension HMACKey: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    package var description: String { "HMACKey(\(algorithm))" }
    package var debugDescription: String { description }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

/// Owns an OpenSSL context; every use of it happens under `lock`.
@safe private final class KeyedContext: Sendable {
    private nonisolated(unsafe) let context: OpaquePointer
    private let lock = Mutex(())
    /// The key and one more byte: OpenSSL takes a null key for "keep the old one", and an empty
    /// array may have no address.
    private let padded: [UInt8]

    init(algorithm: HMACKey.Algorithm, key: [UInt8]) {
        guard let mac = unsafe EVP_MAC_fetch(nil, "HMAC", nil),
            let context = unsafe EVP_MAC_CTX_new(mac)
        else { fatalError("OpenSSL: HMAC is not available") }
        unsafe EVP_MAC_free(mac)
        unsafe self.context = context
        padded = key + [0]
        var name = Array((algorithm == .sha1 ? "SHA1" : "SHA256").utf8CString)
        let ok = unsafe name.withUnsafeMutableBufferPointer { name in
            // A parameter only points to its texts: both have to last until it is read.
            unsafe "digest".withCString { label in
                let parameters = unsafe [
                    OSSL_PARAM_construct_utf8_string(label, name.baseAddress, 0),
                    OSSL_PARAM_construct_end(),
                ]
                return unsafe EVP_MAC_init(context, padded, key.count, parameters)
            }
        }
        invariant(ok == 1, "HMAC init with \(algorithm) and a key of \(key.count) bytes")
    }

    deinit { unsafe EVP_MAC_CTX_free(context) }

    /// Before OpenSSL 3.0.3, `EVP_MAC_init` without a key succeeds but resets nothing.
    ///
    /// Found by trying, since distributions backport fixes without changing the version.
    private static let resetNeedsKey: Bool = {
        let probe = KeyedContext(algorithm: .sha256, key: [UInt8](repeating: 1, count: 32))
        return unsafe [UInt8](repeating: 1, count: 8).withUnsafeBytes { input in
            let first = unsafe probe.code(of: input, byteCount: 32, resendingKey: true)
            return unsafe probe.code(of: input, byteCount: 32, resendingKey: false) != first
        }
    }()

    func authenticate(_ input: UnsafeRawBufferPointer, byteCount: Int) -> [UInt8] {
        let code = unsafe code(of: input, byteCount: byteCount, resendingKey: Self.resetNeedsKey)
        invariant(code.count == byteCount, "HMAC of \(input.count) bytes: \(code.count)")
        return code
    }

    /// Empty if OpenSSL reports a failure.
    private func code(of input: UnsafeRawBufferPointer, byteCount: Int, resendingKey: Bool)
        -> [UInt8]
    {
        lock.withLock { _ in
            unsafe [UInt8](written: byteCount) { buffer, count in
                var length = 0
                let input = unsafe input.assumingMemoryBound(to: UInt8.self)
                let reset =
                    unsafe resendingKey
                    ? EVP_MAC_init(context, padded, padded.count - 1, nil)
                    : EVP_MAC_init(context, nil, 0, nil)
                let ok =
                    unsafe reset == 1
                    && EVP_MAC_update(context, input.baseAddress, input.count) == 1
                    && EVP_MAC_final(context, buffer.baseAddress, &length, byteCount) == 1
                count = ok ? length : 0
            }
        }
    }
}
