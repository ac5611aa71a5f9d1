import Glibc
package import HTTP
package import Reactor
package import Relays

/// An HTTP server on a free loopback port, on the harness's event loop.
package final class LoopbackServer: PollWatcher {
    package enum Reply {
        /// `status` has the code and its reason phrase.
        case respond(status: String, json: String = "")
        case close
        case reset
    }

    private final class Connection: PollWatcher {
        weak var server: LoopbackServer?
        let descriptor: FileDescriptorBox
        var token: UInt64?
        var parser = RequestParser()

        init(_ server: LoopbackServer, _ descriptor: FileDescriptorBox) {
            self.server = server
            self.descriptor = descriptor
        }
        func isReady(_ event: Poller.Event) { server?.read(self) }
    }

    private let loop: PollLoop
    private let listener: Listener
    private var buffer = [UInt8](repeating: 0, count: 64 * 1024)
    /// Gets each request, and may reply later; a reply to a client that has left is dropped.
    package var handle: (Request, _ reply: @escaping (Reply) -> Void) -> Void = { $1(.close) }
    /// Sees each request first, and may fail it.
    package var fault: (Request) -> Reply? = { _ in nil }
    /// Delays each reply of `handle`.
    package var delayMilliseconds = 0

    package init(_ loop: PollLoop) throws(SystemError) {
        self.loop = loop
        listener = try Listener(on: HostPort(host: "127.0.0.1", port: 0))
        _ = loop.watch(listener.descriptor, .read, self)
    }

    package var port: Int { Int(listener.port) }
    var origin: String { "http://127.0.0.1:\(port)" }

    package func isReady(_ event: Poller.Event) {
        while case .connection(let accepted) = listener.accept() {
            let connection = Connection(self, FileDescriptorBox(accepted))
            connection.token = loop.watch(connection.descriptor.descriptor, .read, connection)
        }
    }

    private func read(_ connection: Connection) {
        switch Socket.read(connection.descriptor.descriptor, into: &buffer) {
        case .bytes(let count): connection.parser.feed(buffer[..<count])
        case .wouldBlock: return
        case .closed, .failed: return close(connection)
        }
        while connection.token != nil {
            switch connection.parser.next() {
            case .needsMore: return
            case .sendContinue: continue
            case .failed: return close(connection)
            case .request(let request):
                serve(request) { [weak self, weak connection] reply in
                    guard let connection else { return }
                    self?.send(reply, on: connection, keepsAlive: request.keepsAlive)
                }
            }
        }
    }

    private func serve(_ request: Request, _ reply: @escaping (Reply) -> Void) {
        if let failure = fault(request) { return reply(failure) }
        // A node's probe.
        if request.method == .head { return reply(.respond(status: "405 Method Not Allowed")) }
        guard delayMilliseconds > 0 else { return handle(request, reply) }
        handle(request) { [loop, delayMilliseconds] response in
            loop.after(milliseconds: delayMilliseconds) { reply(response) }
        }
    }

    private func send(_ reply: Reply, on connection: Connection, keepsAlive: Bool) {
        switch reply {
        case .respond(let status, let json):
            let type = json.isEmpty ? "" : "Content-Type: application/json\r\n"
            let head = "HTTP/1.1 \(status)\r\n\(type)Content-Length: \(json.utf8.count)\r\n\r\n"
            var output = OutputBuffer()
            output.bytes = Array((head + json).utf8)
            _ = output.write(to: connection.descriptor.descriptor)
            if output.isEmpty, keepsAlive { return }
        case .close: break
        case .reset:
            // Closing with a linger time of zero sends RST instead of FIN.
            var option = linger(l_onoff: 1, l_linger: 0)
            let size = socklen_t(MemoryLayout<linger>.size)
            let socket = connection.descriptor.descriptor.number
            _ = unsafe setsockopt(socket, SOL_SOCKET, SO_LINGER, &option, size)
        }
        close(connection)
    }

    /// The loop holds the only lasting reference, so this also closes the socket.
    private func close(_ connection: Connection) {
        guard let token = connection.token.take() else { return }
        loop.unwatch(token, connection.descriptor.descriptor)
    }
}
