internal import HTTP
internal import Raft
internal import Reactor
internal import TLS

/// A non-blocking HTTP/1.1 client for one endpoint, with keep-alive and one request per connection at a time.
final class WebhookClient {
    enum Result {
        case response(status: Int, retryAfter: String?)
        case failed(String)
    }

    /// All bytes that one request may bring in, interim responses included.
    private static let maxResponseBytes = 256 * 1024
    /// Shorter than the time after which firewalls silently forget a connection.
    private static let maxIdle = Duration.seconds(20)

    private struct Job {
        let id: UInt64
        let request: [UInt8]
        let deadline: Instant
    }

    private final class Connection {
        enum Phase { case resolving, connecting, handshaking, waiting, idle }

        var phase = Phase.resolving
        /// Nil while idle.
        var job: Job?
        /// When the phase times out.
        var deadline: Instant
        var stream: ByteStream?
        var token: UInt64 = 0
        /// The first is the one in use.
        var addresses: ArraySlice<ResolvedAddress> = []
        var isReused = false
        var parser = ResponseParser()
        var receivedBytes = 0

        init(_ job: Job) {
            self.job = job
            deadline = job.deadline
        }
    }

    private let endpoint: WebhookSettings
    private let slot: Int
    private let maxConnections: Int
    private let poller: Poller
    private let trust: WebhookTrust
    private var addresses: WebhookAddresses
    private var connections: [Connection] = []
    private var generation: UInt64 = 0
    private var results: [(id: UInt64, result: Result)] = []
    private var buffer = [UInt8](repeating: 0, count: 3 * TLSSession.maxRecordBytes)

    /// Its poll tokens carry `slot`.
    init(
        _ endpoint: WebhookSettings,
        slot: Int,
        maxConnections: Int,
        poller: Poller,
        trust: WebhookTrust,
        addresses: WebhookAddresses
    ) {
        self.endpoint = endpoint
        self.slot = slot
        self.maxConnections = maxConnections
        self.poller = poller
        self.trust = trust
        self.addresses = addresses
    }

    var canSend: Bool {
        connections.count < maxConnections || connections.contains { $0.phase == .idle }
    }
    var hasResults: Bool { !results.isEmpty }

    /// Each request has exactly one result, unless it is cancelled.
    func takeResults() -> [(id: UInt64, result: Result)] {
        defer { results = [] }
        return results
    }

    /// Needs `canSend`.
    func send(_ request: [UInt8], id: UInt64, at now: Instant) {
        let deadline = now.advanced(by: .seconds(endpoint.timeoutSeconds))
        let job = Job(id: id, request: request, deadline: deadline)
        guard let idle = connections.last(where: { $0.phase == .idle }) else {
            return open(for: job, at: now)
        }
        idle.job = job
        idle.isReused = true
        write(on: idle, at: now)
    }

    func cancelAll() {
        for connection in connections { connection.stream?.close() }
        connections = []
        results = []
    }

    func expire(at now: Instant) {
        for connection in connections where connection.deadline <= now {
            let awaited =
                switch connection.phase {
                case .resolving: "DNS"
                case .connecting: "the connection"
                case .handshaking: "the TLS handshake"
                case .waiting, .idle: "the response"
                }
            let reason = "timed out waiting for \(awaited)"
            if connection.phase == .connecting || connection.phase == .handshaking {
                tryNextAddress(connection, after: reason, at: now)
            } else {
                fail(connection, reason)
            }
        }
    }

    // MARK: Connecting

    private func open(for job: Job, at now: Instant) {
        let connection = Connection(job)
        connections.append(connection)
        do throws(SystemError) {
            guard let known = try addresses.current(at: now) else { return }
            connection.addresses = known[...]
            connect(connection, at: now)
        } catch {
            fail(connection, "\(error)")
        }
    }

    func resolved(_ answer: WebhookAddresses.Answer, at now: Instant) {
        addresses.resolved(answer, at: now)
        for connection in connections where connection.phase == .resolving {
            do throws(SystemError) {
                let found = try answer.get()
                connection.addresses = (try addresses.current(at: now) ?? found)[...]
                connect(connection, at: now)
            } catch {
                fail(connection, error.operation)
            }
        }
    }

    private func connect(_ connection: Connection, at now: Instant) {
        guard let address = connection.addresses.first, let job = connection.job else {
            return fail(connection, "the host has no address")
        }
        // An address that drops packets must leave time for the others.
        let share =
            job.deadline.nanoseconds(since: now) / UInt64(min(connection.addresses.count, 3))
        connection.deadline = now.advanced(nanoseconds: share)
        connection.phase = .connecting
        generation += 1
        connection.token = PollToken.make(.webhook, slot: slot, generation: generation)
        do throws(SystemError) {
            connection.stream = try ByteStream(
                try Socket.connect(to: address),
                poller: poller,
                token: connection.token,
                interest: [.read, .write]
            )
        } catch {
            tryNextAddress(connection, after: "\(error)", at: now)
        }
    }

    private func tryNextAddress(_ connection: Connection, after reason: String, at now: Instant) {
        connection.addresses = connection.addresses.dropFirst()
        guard !connection.addresses.isEmpty, let job = connection.job, now < job.deadline else {
            return fail(connection, reason)
        }
        connection.stream?.close()
        connection.stream = nil
        connect(connection, at: now)
    }

    func handle(_ event: Poller.Event, at now: Instant) {
        guard let connection = connections.first(where: { $0.token == event.token }),
            let stream = connection.stream
        else { return }
        if connection.phase == .connecting {
            let code = stream.connectionError
            guard code == 0 else {
                return broke(connection, "\(SystemError("connect", code: code))", at: now)
            }
            if let session = trust.session(for: endpoint) { stream.startTLS(session) }
            connection.phase = .handshaking
        } else if event.isReadable || event.isBroken {
            read(connection, stream, at: now)
            guard connection.stream === stream else { return }
        }
        if connection.phase == .handshaking, !stream.isHandshaking {
            if let address = connection.addresses.first { addresses.prefer(address) }
            write(on: connection, at: now)
        } else if event.isWritable {
            flush(connection, stream, at: now)
        }
    }

    // MARK: Requests and responses

    private func write(on connection: Connection, at now: Instant) {
        guard let job = connection.job, let stream = connection.stream else { return }
        var limits = MessageLimits()
        limits.headerBytes = 64 * 1024
        limits.headerCount = 256
        limits.bodyBytes = Self.maxResponseBytes
        connection.parser = ResponseParser(limits: limits)
        connection.receivedBytes = 0
        connection.phase = .waiting
        connection.deadline = job.deadline
        stream.output.bytes.append(contentsOf: job.request)
        flush(connection, stream, at: now)
    }

    private func flush(_ connection: Connection, _ stream: ByteStream, at now: Instant) {
        guard case .failed(let code)? = stream.flush().stop else { return }
        broke(connection, stream.describeFailure(of: "send", code: code), at: now)
    }

    private func read(_ connection: Connection, _ stream: ByteStream, at now: Instant) {
        switch stream.read(into: &buffer) {
        case .wouldBlock: break
        case .failed(let code):
            broke(connection, stream.describeFailure(of: "receive", code: code), at: now)
        case .closed: ended(connection, at: now)
        case .bytes(let count):
            guard connection.phase == .waiting else {
                return broke(connection, "the receiver sent data before the request", at: now)
            }
            connection.receivedBytes += count
            guard connection.receivedBytes <= Self.maxResponseBytes else {
                return fail(connection, "the response is over \(Self.maxResponseBytes / 1024) KiB")
            }
            connection.parser.feed(buffer[..<count])
            take(connection.parser.next(), on: connection, at: now)
            // A `close_notify` that came with the data causes no event of its own.
            if connection.stream === stream, stream.tls?.hasEnded == true {
                ended(connection, at: now)
            }
        }
    }

    private func ended(_ connection: Connection, at now: Instant) {
        guard connection.phase == .waiting else {
            return broke(connection, "the receiver closed the connection", at: now)
        }
        let step = connection.parser.finish()
        guard case .needsMore = step else { return take(step, on: connection, at: now) }
        broke(connection, "the receiver closed the connection without a response", at: now)
    }

    private func take(_ step: ResponseParser.Step, on connection: Connection, at now: Instant) {
        switch step {
        case .needsMore: break
        case .failed(let error): fail(connection, "invalid response: \(error.reason)")
        case .response(let response, let keepsAlive):
            // Some servers announce the end of an idle connection with 408.
            if response.status == 408, connection.isReused { return resend(connection, at: now) }
            let retryAfter = response.headers.first("retry-after")
            finish(connection, .response(status: response.status, retryAfter: retryAfter))
            guard keepsAlive, connection.stream?.output.isEmpty == true else {
                return close(connection)
            }
            connection.phase = .idle
            connection.deadline = now.advanced(by: Self.maxIdle)
            connection.parser = ResponseParser()
        }
    }

    // MARK: Endings

    private func broke(_ connection: Connection, _ reason: String, at now: Instant) {
        switch connection.phase {
        case .connecting, .handshaking: tryNextAddress(connection, after: reason, at: now)
        case .waiting where connection.isReused && connection.receivedBytes == 0:
            resend(connection, at: now)
        case .resolving, .waiting, .idle: fail(connection, reason)
        }
    }

    /// The receiver may have closed the connection while it was idle, which must not cost a try.
    private func resend(_ connection: Connection, at now: Instant) {
        close(connection)
        if let job = connection.job { open(for: job, at: now) }
    }

    private func fail(_ connection: Connection, _ reason: String) {
        finish(connection, .failed(reason))
        close(connection)
    }

    private func finish(_ connection: Connection, _ result: Result) {
        if let job = connection.job.take() { results.append((job.id, result)) }
    }

    private func close(_ connection: Connection) {
        connection.stream?.close()
        connection.stream = nil
        connections.removeAll { $0 === connection }
    }
}
