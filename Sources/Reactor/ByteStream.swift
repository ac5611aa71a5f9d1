/// A non-blocking TCP connection: its descriptor, its unsent bytes and its registration with the poller.
package final class ByteStream {
    /// Writers append here, and `flush` sends it.
    package var output: OutputBuffer
    package private(set) var interest: Poller.Interest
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

    package func read(into buffer: inout [UInt8]) -> Transfer {
        Socket.read(descriptor, into: &buffer)
    }

    /// Sends as much output as the socket takes, and asks for a writable event if some is left.
    ///
    /// - Returns: the number of bytes sent, and what stopped the rest; `nil` if nothing is left.
    package func flush() -> (sent: Int, stop: Transfer?) {
        let before = output.count
        var stop = output.write(to: descriptor)
        do {
            try watch(.write, stop == .wouldBlock)
        } catch {
            stop = .failed(error.code)
        }
        return (before - output.count, stop)
    }

    /// Turns readable events on or off; off applies backpressure to the sender.
    package func setReading(_ isOn: Bool) throws(SystemError) { try watch(.read, isOn) }

    /// Sends end-of-file; the stream can still be read.
    package func finishWriting() { Socket.finishWriting(descriptor) }

    /// Stops all events; the descriptor closes with the last reference.
    package func close() { poller.remove(descriptor) }

    private func watch(_ kind: Poller.Interest, _ isOn: Bool) throws(SystemError) {
        guard interest.contains(kind) != isOn else { return }
        interest.formSymmetricDifference(kind)
        try poller.modify(descriptor, token: token, interest: interest)
    }
}
