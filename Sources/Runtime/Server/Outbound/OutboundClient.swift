import API
package import Configuration
internal import HTTP
package import Outbound
package import Raft
package import Reactor
package import TLS

/// A non-blocking HTTP/1.1 client for one origin, with keep-alive and one request per connection at a time.
package final class OutboundClient: ServiceClient {
    package typealias Addresses = Result<[ResolvedAddress], SystemError>
    /// Starts a lookup, which must lead to a later call of `resolved`.
    package typealias LookUp = (HostPort) throws(SystemError) -> Void

    /// Shorter than the time after which firewalls silently forget a connection.
    private static let maxIdle = Duration.seconds(20)

    private struct Job {
        /// Nil for a probe, which has no result.
        let id: UInt64?
        /// Nil for a probe that only connects.
        let request: OutboundRequest?
        let startedAt: Instant
        let deadline: Instant
    }

    private final class Connection {
        enum Phase { case resolving, connecting, tunneling, handshaking, waiting, idle }

        var phase = Phase.resolving
        /// Nil while idle.
        var job: Job?
        /// When the phase times out; `setDeadline` changes it.
        var deadline = Instant.distantFuture
        var stream: ByteStream?
        var token: UInt64 = 0
        /// The first is the one in use.
        var addresses: ArraySlice<ResolvedAddress> = []
        let tls: TLSContext?
        var reusableUntil = Instant.distantFuture
        /// It is reused, and nothing has arrived since.
        var mayBeStale = false
        var parser = LenientResponseParser(maxBodyBytes: 0)

        var isProbe: Bool { job != nil && job?.id == nil }

        init(_ job: Job, tls: TLSContext?) {
            self.job = job
            self.tls = tls
        }
    }

    /// The authorities and the client certificate for an `https` origin; a new value applies to the next request.
    private let currentTLS: () -> TLSContext?
    private let onSecureRequest: (TLSSession, TLSContext) -> Void
    package let monitor: ServiceMonitor
    private let origin: WebOrigin
    private let route: ProxyEnvironment.Route
    private let proxy: Proxy?
    private let limits: Service.Limits
    private let poller: Poller
    private let makeToken: (_ generation: UInt64) -> UInt64
    /// The proxy's, if there is one.
    private var addresses: HostAddresses
    /// By poll token.
    private var connections: [UInt64: Connection] = [:]
    /// The most recently used last.
    private var idle: [Connection] = []
    /// Without probes.
    private var requestsInFlight = 0
    /// No connection times out before this.
    private var nextDeadline = Instant.distantFuture
    private var generation: UInt64 = 0
    private var probeCount = 0
    private var results: [(id: UInt64, result: OutboundResult)] = []
    private var buffer = [UInt8](repeating: 0, count: 3 * TLSSession.maxRecordBytes)

    package init(
        _ origin: WebOrigin,
        route: ProxyEnvironment.Route,
        limits: Service.Limits,
        poller: Poller,
        tls: @escaping () -> TLSContext?,
        onSecureRequest: @escaping (TLSSession, TLSContext) -> Void = { _, _ in },
        makeToken: @escaping (_ generation: UInt64) -> UInt64,
        lookUp: @escaping LookUp
    ) {
        self.origin = origin
        (monitor, currentTLS) = (ServiceMonitor(origin, limits: limits), tls)
        self.onSecureRequest = onSecureRequest
        self.route = route
        self.limits = limits
        self.poller = poller
        self.makeToken = makeToken
        if case .proxy(let proxy) = route { self.proxy = proxy } else { proxy = nil }
        addresses = HostAddresses(HostPort(proxy?.address ?? origin.address), lookUp: lookUp)
    }

    package var canSend: Bool { requestsInFlight < limits.connections }
    package var hasResults: Bool { !results.isEmpty }
    package var connectingSince: Instant? {
        connections.values.compactMap {
            $0.phase == .waiting || $0.isProbe ? nil : $0.job?.startedAt
        }.min()
    }

    package func takeResults() -> [(id: UInt64, result: OutboundResult)] {
        defer { results = [] }
        return results
    }

    package func send(
        _ request: OutboundRequest,
        id: UInt64,
        at now: Instant,
        until end: Instant? = nil
    ) {
        requestsInFlight += 1
        start(
            Job(
                id: id,
                request: request,
                startedAt: now,
                deadline: end ?? now.advanced(by: limits.time)
            ),
            at: now
        )
    }

    package func probe(_ request: OutboundRequest?, at now: Instant, until end: Instant) {
        start(Job(id: nil, request: request, startedAt: now, deadline: end), at: now)
    }

    private func start(_ job: Job, at now: Instant) {
        func refuse(_ reason: String) { end(job, .failed(.init(reason: reason)), at: now) }
        guard job.request?.isWellFormed != false else {
            return refuse("the request has an invalid head")
        }
        if case .invalid(let variable) = route {
            return refuse("the proxy in \(variable) must be http://[USER:PASSWORD@]HOST:PORT")
        }
        let tls = currentTLS()
        guard tls != nil || !origin.isSecure else { return refuse("TLS is not set up") }
        let waitsUntil: Instant?
        do { waitsUntil = try addresses.refresh(at: now) } catch { return refuse("\(error)") }
        let known = waitsUntil == nil ? addresses.addresses : nil
        let place = idle.lastIndex {
            $0.addresses.first == known?.first && $0.tls === tls && now < $0.reusableUntil
        }
        if let place, job.id != nil {
            let reusable = idle.remove(at: place)
            reusable.job = job
            reusable.mayBeStale = true
            return write(on: reusable, at: now)
        }
        if connections.count >= limits.connections, let oldest = idle.first { close(oldest) }
        let connection = Connection(job, tls: tls)
        setDeadline(min(job.deadline, waitsUntil ?? job.deadline), of: connection)
        renewToken(of: connection)
        guard let known else { return }
        // Probes start at different addresses, so that a dead one does not fail them all.
        if job.id == nil { probeCount += 1 }
        let first = job.id == nil ? probeCount % max(1, known.count) : 0
        connection.addresses = known[first...] + known[..<first]
        connect(connection, at: now)
    }

    package func cancelAll() {
        for connection in connections.values where !connection.isProbe { close(connection) }
        (results, requestsInFlight) = ([], 0)
    }

    package func expire(at now: Instant) {
        guard nextDeadline <= now else { return }
        defer { nextDeadline = connections.values.reduce(.distantFuture) { min($0, $1.deadline) } }
        for connection in connections.values where connection.deadline <= now {
            let awaited =
                switch connection.phase {
                case .resolving: "DNS"
                case .connecting: "the connection"
                case .tunneling: "the tunnel"
                case .handshaking: "the TLS handshake"
                case .waiting, .idle: "the response"
                }
            broke(connection, "timed out waiting for \(awaited)", isTimeout: true, at: now)
        }
    }

    package func resolved(_ answer: Addresses, at now: Instant) {
        addresses.resolved(answer, at: now)
        let error: String? = if case .failure(let error) = answer { error.operation } else { nil }
        if !addresses.addresses.isEmpty { monitor.lookupEnded(error: error) }
        for connection in connections.values {
            // A slow answer may show that the name has moved.
            let isAstray =
                connection.phase == .connecting
                && !connection.addresses.prefix(1).allSatisfy(addresses.addresses.contains)
            guard connection.phase == .resolving || isAstray && error == nil else { continue }
            connection.stream.take()?.close()
            if let error {
                broke(connection, error, at: now)
            } else {
                connection.addresses = addresses.addresses[...]
                connect(connection, at: now)
            }
        }
    }

    package func handle(_ event: Poller.Event, at now: Instant) {
        guard let connection = connections[event.token], let stream = connection.stream else {
            return
        }
        if connection.phase == .connecting {
            connected(connection, stream, at: now)
        } else if event.isReadable || event.isBroken {
            read(connection, stream, at: now)
        }
        guard connection.stream === stream else { return }
        if connection.phase == .handshaking, !stream.isHandshaking {
            write(on: connection, at: now)
        } else {
            flush(connection, stream, at: now)
        }
    }

    private func setDeadline(_ deadline: Instant, of connection: Connection) {
        (connection.deadline, nextDeadline) = (deadline, min(nextDeadline, deadline))
    }

    // MARK: Connecting

    /// Each socket has its own token, so that a closed one's events reach no other.
    private func renewToken(of connection: Connection) {
        connections[connection.token] = nil
        generation += 1
        connection.token = makeToken(generation)
        connections[connection.token] = connection
    }

    private func connect(_ connection: Connection, at now: Instant) {
        guard let address = connection.addresses.first, let job = connection.job else {
            return fail(connection, "the host has no address", at: now)
        }
        // An address that drops packets must leave time for the others.
        let share =
            job.deadline.nanoseconds(since: now) / UInt64(min(connection.addresses.count, 3))
        setDeadline(now.advanced(nanoseconds: share), of: connection)
        connection.phase = .connecting
        renewToken(of: connection)
        do throws(SystemError) {
            connection.stream = try ByteStream(
                try Socket.connect(to: address),
                poller: poller,
                token: connection.token,
                interest: [.read, .write]
            )
        } catch {
            broke(connection, "\(error)", at: now)
        }
    }

    private func connected(_ connection: Connection, _ stream: ByteStream, at now: Instant) {
        let code = stream.connectionError
        guard code == 0 else {
            return broke(connection, "\(SystemError("connect", code: code))", at: now)
        }
        guard let proxy, origin.isSecure else { return startHandshake(connection, stream) }
        connection.phase = .tunneling
        connection.parser = LenientResponseParser(maxBodyBytes: 0, headOnly: true)
        // Only a new tunnel makes the proxy look the name up again.
        connection.reusableUntil = now.advanced(by: HostAddresses.lifetime)
        stream.output.bytes.append(contentsOf: proxy.connectRequest(to: origin))
    }

    private func startHandshake(_ connection: Connection, _ stream: ByteStream) {
        connection.phase = .handshaking
        guard origin.isSecure, let tls = connection.tls else { return }
        stream.startTLS(TLSSession(tls, as: .client(host: origin.host)))
    }

    // MARK: Requests and responses

    private func write(on connection: Connection, at now: Instant) {
        guard let job = connection.job, let stream = connection.stream else { return }
        if let session = stream.tls, let context = connection.tls {
            onSecureRequest(session, context)
        }
        guard let request = job.request else {
            // The server should see the end of the handshake.
            _ = stream.flush()
            close(connection)
            return monitor.probeEnded(nil, hadRequest: false, at: now)
        }
        connection.parser = LenientResponseParser(
            maxBodyBytes: limits.bodyBytes,
            headOnly: request.method == "HEAD"
        )
        connection.phase = .waiting
        setDeadline(job.deadline, of: connection)
        let bytes = request.bytes(to: origin, forwardedBy: origin.isSecure ? nil : proxy)
        stream.output.bytes.append(contentsOf: bytes)
        flush(connection, stream, at: now)
    }

    private func flush(_ connection: Connection, _ stream: ByteStream, at now: Instant) {
        guard case .failed(let code)? = stream.flush().stop else { return }
        // A server that has closed may have said why: an early response, or a TLS alert.
        read(connection, stream, at: now)
        guard connection.stream === stream else { return }
        broke(connection, stream.describeFailure(of: "send", code: code), at: now)
    }

    private func read(_ connection: Connection, _ stream: ByteStream, at now: Instant) {
        switch stream.read(into: &buffer) {
        case .wouldBlock: return
        case .failed(let code):
            return broke(connection, stream.describeFailure(of: "receive", code: code), at: now)
        case .closed: break
        case .bytes(let count):
            receive(count, on: connection, stream, at: now)
            // A `close_notify` that came with the data causes no event of its own.
            guard connection.stream === stream, stream.tls?.hasEnded == true else { return }
        }
        connection.parser.finish()
        broke(connection, "the server closed the connection without a response", at: now)
    }

    private func receive(
        _ count: Int,
        on connection: Connection,
        _ stream: ByteStream,
        at now: Instant
    ) {
        guard connection.phase == .waiting || connection.phase == .tunneling else {
            return broke(connection, "the server sent data before the request", at: now)
        }
        let wasSilent = connection.mayBeStale
        connection.mayBeStale = false
        let hasEnded: Bool
        do { hasEnded = try connection.parser.feed(buffer[..<count]) } catch {
            return broke(connection, "invalid response: \(error.reason)", at: now)
        }
        guard let status = connection.parser.response?.status else { return }
        if let proxy, connection.phase == .tunneling {
            guard status < 300 else {
                return broke(connection, proxy.refusal(status: status), at: now)
            }
            if hasEnded { startHandshake(connection, stream) }
        } else if let proxy, !origin.isSecure, status == 407 {
            fail(connection, proxy.refusal(status: status), at: now)
        } else if status == 408, wasSilent {
            // Some servers announce the end of an idle connection in this way.
            connection.mayBeStale = true
            fail(connection, "status 408", at: now)
        } else if hasEnded {
            respond(on: connection, at: now)
        } else {
            setDeadline(
                min(connection.deadline, now.advanced(by: limits.timeAfterStatus)),
                of: connection
            )
        }
    }

    // MARK: Endings

    private func respond(on connection: Connection, at now: Instant) {
        guard let response = connection.parser.response, let job = connection.job.take() else {
            return
        }
        end(job, .response(response, isComplete: connection.parser.isComplete), at: now)
        // Most services refuse a probe, which is no fault of the address.
        if job.id == nil, !(502...504).contains(response.status) { return close(connection) }
        // Another address may do better, but a rate limit is the whole service's.
        if response.status >= 300, response.status != 429 {
            if proxy == nil { demote(connection) }
            if proxy != nil, response.status >= 500 { return close(connection) }
        }
        guard limits.reusesConnections, job.id != nil, connection.parser.keepsAlive,
            connection.stream?.output.isEmpty == true
        else {
            return close(connection)
        }
        connection.phase = .idle
        idle.append(connection)
        setDeadline(now.advanced(by: Self.maxIdle), of: connection)
        connection.parser = LenientResponseParser(maxBodyBytes: 0)
    }

    private func broke(
        _ connection: Connection,
        _ reason: String,
        isTimeout: Bool = false,
        at now: Instant
    ) {
        switch connection.phase {
        case .connecting, .tunneling, .handshaking:
            // Nothing of the request has left yet, so the next address may have it.
            demote(connection)
            addresses.connectionFailed(at: now)
            connection.addresses = connection.addresses.dropFirst()
            guard !connection.addresses.isEmpty, let job = connection.job, now < job.deadline
            else { break }
            connection.stream.take()?.close()
            return connect(connection, at: now)
        case .waiting where connection.parser.response != nil:
            return respond(on: connection, at: now)
        case .waiting:
            if isTimeout { connection.mayBeStale = false }
            if !connection.mayBeStale { demote(connection) }
        case .resolving:
            connection.addresses = addresses.addresses[...]
            guard !connection.addresses.isEmpty, let job = connection.job, now < job.deadline else {
                break
            }
            return connect(connection, at: now)
        case .idle: break
        }
        fail(connection, reason, isTimeout: isTimeout, at: now)
    }

    private func fail(
        _ connection: Connection,
        _ reason: String,
        isTimeout: Bool = false,
        at now: Instant
    ) {
        close(connection)
        guard let job = connection.job.take() else { return }
        let failure = OutboundFailure(
            reason: proxy.map { "\($0): \(reason)" } ?? reason,
            mayHaveBeenSent: connection.phase == .waiting,
            isTimeout: isTimeout,
            isStaleConnection: connection.mayBeStale
        )
        end(job, .failed(failure), at: now)
        let wasUnanswered = isTimeout && connection.phase == .waiting && job.id != nil
        guard connection.mayBeStale || wasUnanswered else { return }
        // The server has probably closed the others too, or a firewall has forgotten them.
        for other in exchange(&idle, with: []) { close(other) }
    }

    private func end(_ job: Job, _ result: OutboundResult, at now: Instant) {
        guard let id = job.id else {
            return monitor.probeEnded(result, hadRequest: job.request != nil, at: now)
        }
        results.append((id, result))
        requestsInFlight -= 1
        monitor.requestEnded(result, at: now)
    }

    private func demote(_ connection: Connection) {
        if let address = connection.addresses.first { addresses.demote(address) }
    }

    private func close(_ connection: Connection) {
        connection.stream.take()?.close()
        connections[connection.token] = nil
        if connection.phase == .idle { idle.removeAll { $0 === connection } }
    }
}
