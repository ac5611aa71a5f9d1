import CLinux
import Glibc
package import TLS

/// A non-blocking TCP connection, with or without TLS: its descriptor, its unsent bytes and its registration with the
/// poller.
package final class ByteStream {
    /// Plaintext is encrypted in portions as the socket takes them, so `output.count` still measures the backlog.
    private static let portionBytes = 64 * 1024

    /// Writers append here, and `flush` sends it.
    package var output: OutputBuffer
    package private(set) var interest: Poller.Interest
    /// After a TLS failure, transfers end with `.failed` and this has the reason.
    package private(set) var tls: TLSSession?
    package private(set) lazy var remoteAddress = Socket.remoteAddress(descriptor)
    /// Also grows while a TLS record is incomplete.
    package private(set) var socketBytesRead = 0
    private var ciphertext = OutputBuffer(keptCapacity: 16 * 1024)
    private let descriptor: FileDescriptor
    private let poller: Poller
    private let token: UInt64

    package init(
        _ descriptor: consuming FileDescriptor,
        poller: Poller,
        token: UInt64,
        interest: Poller.Interest = .read,
        output: OutputBuffer = OutputBuffer()
    ) throws(SystemError) {
        try poller.add(descriptor, token: token, interest: interest)
        self.descriptor = descriptor
        self.poller = poller
        self.token = token
        self.interest = interest
        self.output = output
    }

    /// How an outgoing connection attempt ended: 0, or the error number.
    package var connectionError: Int32 { Socket.connectionError(descriptor) }
    /// Whether the other end has closed or reset the connection, even if its bytes are still unread.
    package var isHungUp: Bool {
        var entry = pollfd(fd: descriptor.number, events: Int16(EPOLLRDHUP.rawValue), revents: 0)
        return unsafe poll(&entry, 1, 0) > 0
    }
    package var isHandshaking: Bool { tls?.isEstablished == false }

    /// Puts all further bytes through TLS; `output` waits until the other end is verified.
    package func startTLS(_ session: TLSSession) {
        tls = session
        // A client that fails the handshake often resets the connection, which erases its address.
        _ = remoteAddress
    }

    /// The next byte that `read` would take from the socket, if there is one.
    package func peek() -> UInt8? {
        var byte: [UInt8] = [0]
        return Socket.read(descriptor, into: &byte, peeks: true) == .bytes(1) ? byte[0] : nil
    }

    /// Reads once; with TLS the buffer must be larger than a record, and no plaintext stays behind.
    package func read(into buffer: inout [UInt8]) -> Transfer {
        guard tls?.hasEnded != true else { return .closed }
        let limit = buffer.count - (tls == nil ? 0 : TLSSession.maxRecordBytes)
        let transfer = Socket.read(descriptor, into: &buffer, limit: limit)
        guard case .bytes(let count) = transfer else { return transfer }
        socketBytesRead += count
        guard let tls else { return transfer }
        let wasHandshaking = !tls.isEstablished
        let length = tls.decrypt(&buffer, count: count)
        tls.takeCiphertext(into: &ciphertext.bytes)
        let stop = ciphertext.write(to: descriptor)
        if tls.failure != nil { return .failed(EPROTO) }
        // The other end provokes alerts and does not read them.
        if ciphertext.count > 4 * ByteStream.portionBytes { return .failed(ENOBUFS) }
        if stop == .wouldBlock || wasHandshaking && tls.isEstablished && !output.isEmpty {
            do { try watch(.write, true) } catch { return .failed(error.code) }
        }
        return length > 0 ? .bytes(length) : tls.hasEnded ? .closed : .wouldBlock
    }

    /// Sends as much output as the socket takes, and asks for a writable event if some is left.
    ///
    /// - Returns: the number of bytes sent, and what stopped the rest; `nil` if nothing is left.
    package func flush() -> (sent: Int, stop: Transfer?) {
        let before = output.count
        var stop = if let tls { write(through: tls) } else { output.write(to: descriptor) }
        do {
            try watch(.write, stop == .wouldBlock)
        } catch {
            stop = .failed(error.code)
        }
        return (before - output.count, stop ?? (output.isEmpty ? nil : .wouldBlock))
    }

    private func write(through tls: TLSSession) -> Transfer? {
        repeat {
            if ciphertext.isEmpty, tls.isEstablished {
                output.take(atMost: ByteStream.portionBytes, tls.encrypt)
            }
            tls.takeCiphertext(into: &ciphertext.bytes)
            if tls.failure != nil { return .failed(EPROTO) }
            if let stop = ciphertext.write(to: descriptor) { return stop }
        } while tls.isEstablished && !output.isEmpty
        return nil
    }

    /// Why a transfer ended with `.failed(code)`.
    package func describeFailure(of call: String, code: Int32) -> String {
        tls?.failure?.description ?? SystemError(call, code: code).description
    }

    /// Turns readable events on or off; off applies backpressure to the sender.
    package func setReading(_ isOn: Bool) throws(SystemError) { try watch(.read, isOn) }

    /// Sends end-of-file; the stream can still be read.
    package func finishWriting() {
        finishTLS()
        Socket.finishWriting(descriptor)
    }

    /// Stops all events; the descriptor closes with the last reference.
    package func close() {
        finishTLS()
        poller.remove(descriptor)
    }

    private func finishTLS() {
        tls?.finish()
        tls?.takeCiphertext(into: &ciphertext.bytes)
        _ = ciphertext.write(to: descriptor)
    }

    private func watch(_ kind: Poller.Interest, _ isOn: Bool) throws(SystemError) {
        guard interest.contains(kind) != isOn else { return }
        interest.formSymmetricDifference(kind)
        try poller.modify(descriptor, token: token, interest: interest)
    }
}
