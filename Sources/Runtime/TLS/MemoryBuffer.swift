internal import CLibSSL
internal import Text

/// An OpenSSL memory BIO: a queue of bytes.
@safe final class MemoryBuffer {
    let pointer: OpaquePointer

    init(_ bytes: [UInt8] = []) {
        guard let pointer = unsafe BIO_new(BIO_s_mem()) else { fatalError("OpenSSL: no memory") }
        unsafe self.pointer = pointer
        append(bytes[...])
    }

    deinit { unsafe BIO_free(pointer) }

    func append(_ bytes: ArraySlice<UInt8>) {
        guard !bytes.isEmpty else { return }
        let count = unsafe bytes.withUnsafeBytes {
            unsafe BIO_write(pointer, $0.baseAddress, Int32($0.count))
        }
        guard count == bytes.count else { fatalError("OpenSSL: no memory") }
    }

    /// Moves all bytes to the end of `output`.
    func drain(into output: inout [UInt8]) {
        let count = unsafe BIO_ctrl_pending(pointer)
        guard count > 0 else { return }
        output.append(contentsOf: repeatElement(0, count: count))
        _ = unsafe output.withUnsafeMutableBytes {
            unsafe BIO_read(pointer, $0.baseAddress?.advanced(by: $0.count - count), Int32(count))
        }
    }

    /// What `write` puts into a new buffer, as text.
    static func text(_ write: (OpaquePointer) -> Int32) -> String {
        let buffer = MemoryBuffer()
        guard unsafe write(buffer.pointer) == 1 else { fatalError("OpenSSL: no memory") }
        var bytes: [UInt8] = []
        buffer.drain(into: &bytes)
        return String(bounded: bytes)
    }
}
