import CLI
import Harness
import Reactor

/// Three etcd members, under the load of a minimal gRPC client.
///
/// Each connection has one small request in flight. The server's flow-control window therefore never
/// runs out, and response headers need no decoding.
final class EtcdTarget: CompareTarget {
    private final class Connection {
        let stream: ByteStream
        var input: [UInt8] = []
        var streamID = -1
        var sentAt: UInt64 = 0
        var response: [UInt8] = []
        init(_ stream: ByteStream) { self.stream = stream }

        /// Queues an HTTP/2 frame (RFC 9113, section 4.1).
        func send(_ type: Frame, flags: UInt8 = 0, on id: Int = 0, _ payload: [UInt8] = []) {
            stream.output.bytes += bigEndian(payload.count).dropFirst() + [type.rawValue, flags]
            stream.output.bytes += bigEndian(id) + payload
        }
    }

    private enum Frame: UInt8 {
        case data = 0, headers = 1, reset = 3, settings = 4, ping = 6, goAway = 7, windowUpdate = 8
    }

    /// HPACK (RFC 7541): a connection's first request adds four headers to the dynamic table.
    private static let firstHeaders: [UInt8] = [
        [0x83, 0x86], field(0x44, "/etcdserverpb.KV/Txn".utf8), field(0x41, "127.0.0.1".utf8),
        field(0x5f, "application/grpc".utf8), field(0x40, "te".utf8), [8], Array("trailers".utf8),
    ].flatMap { $0 }
    private static let laterHeaders: [UInt8] = [0x83, 0x86, 0xc1, 0xc0, 0xbf, 0xbe]

    let version: String
    private let processes: CompareProcesses
    private let poller: Poller
    private var connections: [Connection] = []
    private var buffer = [UInt8](repeating: 0, count: 4096)
    private var latency = LatencyHistogram()
    private var (sent, inserted) = (0, 0)
    private let isFresh: Bool

    init(
        _ processes: CompareProcesses,
        _ workload: CompareSettings.Workload,
        connections count: Int
    )
        throws
    {
        self.processes = processes
        isFresh = workload == .fresh
        poller = try Poller()
        version = String(try processes.run(["etcd", "--version"]).prefix { $0 != "\n" })
        let base = try RelayedCluster.freeBasePort(nodes: 3)
        func peer(_ node: Int) -> String {
            "http://127.0.0.1:\(base + LocalCluster.peerPortOffset + node)"
        }
        let members = (1...3).map { "\($0)=\(peer($0))" }.joined(separator: ",")
        for node in 1...3 {
            let client = "http://127.0.0.1:\(base + node)"
            try processes.start(
                "etcd-\(node)",
                [
                    "etcd", "--name=\(node)", "--data-dir=\(processes.directory)/\(node)",
                    "--listen-client-urls=\(client)", "--advertise-client-urls=\(client)",
                    "--listen-peer-urls=\(peer(node))",
                    "--initial-advertise-peer-urls=\(peer(node))",
                    "--initial-cluster=\(members)", "--quota-backend-bytes=\(8 << 30)",
                    "--logger=zap", "--log-level=error",
                ]
            )
        }
        try processes.wait(for: "/health", onPorts: (1...3).map { base + $0 })
        for slot in 0..<count {
            let socket = try Socket.connect(to: try .find(loopback(base + 1 + slot % 3)))
            let connection = Connection(try ByteStream(socket, poller: poller, token: UInt64(slot)))
            connection.stream.output.bytes += "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8
            connection.send(.settings)
            // Enough for all responses of the longest run.
            connection.send(.windowUpdate, bigEndian(1 << 30))
            request(on: connection)
            _ = connection.stream.flush()
            connections.append(connection)
        }
        while !isFresh, inserted < CompareSettings.existingKeys {
            try load(until: Clock.monotonic() + 50_000_000)
        }
    }

    /// Sends a `TxnRequest`: put the key if its `create_revision` is 0.
    private func request(on connection: Connection) {
        let keys = CompareSettings.existingKeys
        let number = isFresh || sent < keys ? sent : Int.random(in: 0..<keys)
        sent += 1
        let key = "bench-00000000-\(1_000_000_000 + number)"
        let value = "login \(key) verified https://bank.example/ivr/\(key)"
        let compare = [0x10, 1] + field(0x1a, key.utf8) + [0x28, 0]
        let put = field(0x0a, key.utf8) + field(0x12, value.utf8)
        let message = field(0x0a, compare) + field(0x12, field(0x12, put))
        connection.streamID += 2
        let id = connection.streamID
        connection.send(.headers, flags: 4, on: id, id == 1 ? Self.firstHeaders : Self.laterHeaders)
        connection.send(.data, flags: 1, on: id, [0] + bigEndian(message.count) + message)
        connection.sentAt = Clock.monotonic()
    }

    func load(until end: UInt64) throws {
        var events: [Poller.Event] = []
        var nextCheck: UInt64 = 0
        while case let now = Clock.monotonic(), now < end {
            if now >= nextCheck {
                nextCheck = now + 100_000_000
                try processes.check()
            }
            try poller.wait(nanoseconds: min(end, nextCheck) - now, into: &events)
            for event in events { try receive(on: connections[Int(event.token)]) }
        }
    }

    private func receive(on connection: Connection) throws {
        switch connection.stream.read(into: &buffer) {
        case .bytes(let count): connection.input += buffer[..<count]
        case .wouldBlock: break
        case .closed, .failed: throw processes.failure("etcd closed a connection")
        }
        while connection.input.count >= 9 {
            let end = 9 + connection.input[..<3].reduce(0) { $0 << 8 | Int($1) }
            guard connection.input.count >= end else { break }
            let payload = Array(connection.input[9..<end])
            // END_STREAM on headers; ACK on settings and pings.
            let isFlagged = connection.input[4] & 1 != 0
            switch Frame(rawValue: connection.input[3]) {
            case .data: connection.response += payload
            case .headers where isFlagged: try complete(connection)
            case .settings where !isFlagged: connection.send(.settings, flags: 1)
            case .ping where !isFlagged: connection.send(.ping, flags: 1, payload)
            case .reset, .goAway: throw processes.failure("etcd aborted a request")
            default: break
            }
            connection.input.removeFirst(end)
        }
        // A broken connection fails the next read.
        _ = connection.stream.flush()
    }

    private func complete(_ connection: Connection) throws {
        // gRPC's 5-byte prefix, then a `TxnResponse`: its header, and `succeeded` if that is true.
        let response = connection.response
        guard response.count > 7 else { throw processes.failure("etcd responded with an error") }
        let isInserted = response.dropFirst(7 + Int(response[6])).starts(with: [0x10, 1])
        if isInserted { inserted += 1 }
        guard isFresh ? isInserted : inserted <= CompareSettings.existingKeys else {
            throw processes.failure("etcd inserted an existing key or refused a new one")
        }
        latency.add(nanoseconds: Clock.monotonic() - connection.sentAt)
        connection.response.removeAll(keepingCapacity: true)
        request(on: connection)
    }

    func startMeasuring() { latency = LatencyHistogram() }
    func finish() -> LatencyHistogram { latency }
}

private func bigEndian(_ number: Int) -> [UInt8] {
    [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) }
}

/// A tag, a one-byte length and the bytes; Protocol Buffers and HPACK both use this form below 127 bytes.
private func field(_ tag: UInt8, _ bytes: some Collection<UInt8>) -> [UInt8] {
    precondition(bytes.count < 127)
    return [tag, UInt8(bytes.count)] + bytes
}
