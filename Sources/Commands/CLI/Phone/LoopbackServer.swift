import HTTP
import Reactor
import Synchronization

/// A small HTTP server on a thread of its own, which runs until the process ends.
///
/// It answers one request on each connection, and its responses must fit the socket's buffer.
final class LoopbackServer {
    private final class Connection {
        let socket: FileDescriptorBox
        var parser = RequestParser()

        init(_ socket: FileDescriptorBox) { self.socket = socket }
    }

    /// A connection is closed once this many newer ones have come, so idle ones cannot pile up.
    private static let maxConnections: UInt64 = 256

    private let listener: Listener
    private let poller: Poller
    private var connections: [UInt64: Connection] = [:]
    /// The listener has token 0.
    private var lastToken: UInt64 = 0
    private var buffer = [UInt8](repeating: 0, count: 16 * 1024)

    /// Returns once the port accepts connections.
    static func start(port: Int, respond: @escaping @Sendable (Request) -> Response)
        throws(SystemError)
    {
        let server = Mutex(try LoopbackServer(port: port))
        try WorkerThread("the server's thread") { server.withLock { $0.run(respond) } }.detach()
    }

    private init(port: Int) throws(SystemError) {
        listener = try Listener(on: loopback(port))
        poller = try Poller()
        try poller.add(listener.descriptor, token: 0, interest: .read)
    }

    private func run(_ respond: (Request) -> Response) {
        var events: [Poller.Event] = []
        while (try? poller.wait(nanoseconds: nil, into: &events)) != nil {
            for event in events {
                if event.token == 0 {
                    accept()
                } else if let connection = connections[event.token], !serve(connection, respond) {
                    connections[event.token] = nil
                }
            }
        }
    }

    private func accept() {
        guard case .connection(let accepted) = listener.accept() else { return }
        let socket = FileDescriptorBox(accepted)
        lastToken += 1
        connections[lastToken &- Self.maxConnections] = nil
        guard (try? poller.add(socket.descriptor, token: lastToken, interest: .read)) != nil else {
            return
        }
        connections[lastToken] = Connection(socket)
    }

    /// - Returns: whether the connection stays open.
    private func serve(_ connection: Connection, _ respond: (Request) -> Response) -> Bool {
        switch Socket.read(connection.socket.descriptor, into: &buffer) {
        case .bytes(let count): connection.parser.feed(buffer[..<count])
        case .wouldBlock: return true
        case .closed, .failed: return false
        }
        while true {
            switch connection.parser.next() {
            case .needsMore: return true
            case .sendContinue:
                let bytes = ResponseSerializer.continueBytes
                _ = Socket.write(connection.socket.descriptor, bytes, from: 0)
            case .failed:
                send(Response(status: 400), on: connection)
                return false
            case .request(let request):
                send(respond(request), on: connection)
                return false
            }
        }
    }

    private func send(_ response: Response, on connection: Connection) {
        var bytes: [UInt8] = []
        let date = IMFFixdate.string(secondsSinceEpoch: Clock.wallMilliseconds() / 1000)
        ResponseSerializer.append(response, date: date, keepAlive: false, into: &bytes)
        _ = Socket.write(connection.socket.descriptor, bytes, from: 0)
    }
}
