import Digest
import Testing

@Suite("AES-GCM")
struct AESGCMTests {
    private let key = [UInt8](repeating: 0, count: 32)

    @Test("it gives test case 14 of the GCM specification")
    func vector() {
        let sealed = AESGCM.seal([UInt8](repeating: 0, count: 16), oneTimeKey: key)
        #expect(
            Hex.string(sealed) == "cea7403d4d606b6e074ec5d3baf39d18"
                + "d0d1c8a799996bf0265b98b5d48ab919"
        )
    }

    @Test("it opens only what is unchanged, and only with its key")
    func open() {
        let message = Array("+15005550006".utf8)
        let sealed = AESGCM.seal(message, oneTimeKey: key)
        #expect(AESGCM.open(sealed, oneTimeKey: key) == message)
        #expect(AESGCM.open(sealed, oneTimeKey: key.map { $0 + 1 }) == nil)
        for place in sealed.indices {
            var changed = sealed
            changed[place] ^= 1
            #expect(AESGCM.open(changed, oneTimeKey: key) == nil)
            #expect(AESGCM.open(Array(sealed[..<place]), oneTimeKey: key) == nil)
        }
    }
}
