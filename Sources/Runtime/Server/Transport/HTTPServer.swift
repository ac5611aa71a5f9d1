import API
import Configuration
import HTTP
import NodeCore
import Raft
import Reactor
import TLS
import Telemetry

/// HTTP/1.1 connections: limits, timeouts, pipelining and backpressure; it knows nothing about routes.
///
/// A call that can produce requests takes a sink. Each input needs one `respond` or `beginStream`, from inside the sink
/// or later.
final class HTTPServer: Connections {
    enum Input {
        case request(Request)
        case malformed(MessageError)
        case timedOut
    }
    typealias Sink = (_ context: UInt64, Input) -> Void

    /// Nanoseconds of an iteration for pipelined requests.
    private static let pipelineTime: UInt64 = 10_000_000
    /// Nanoseconds of an iteration for TLS handshakes, so that a burst of new clients does not delay the others.
    private static let handshakeTime: UInt64 = 4_000_000
    /// At the connection limit, a connection that was idle for this long is closed.
    private static let crowdedIdle = Duration.seconds(1)
    private static let crowdedPause = Duration.milliseconds(100)

    private(set) var counters = ProcessFacts.HTTPCounters()
    var maxConnections: Int
    private let poller: Poller
    private let log: Log
    private let tls: NodeTLS
    private var handshakeLines = LineLimit(perSecond: 5)
    private let timers: NodeConfiguration.Timers
    private var limits = MessageLimits()
    private let nodeHeader: String
    /// The headers that end a response's head.
    private let lastLines: (cacheable: [UInt8], other: [UInt8])
    /// Sent to a client beyond the connection limit.
    private let refusal: Response
    /// Nil once the server drains.
    private var acceptor: Acceptor?
    private var offersKeepAlive = true
    private var connections = ConnectionTable()
    /// Connections with output to flush.
    private var dirty: [HTTPConnection] = []
    /// Connections that were answered and may hold a further request.
    private var ready: [HTTPConnection] = []
    private var abandoned: [UInt64] = []
    private var woken: [UInt64] = []
    private var now: Instant
    private var nextEvictionAt: Instant
    private var spentOnHandshakes: UInt64 = 0
    private var handshakes = HandshakeQueue()
    private var date = (second: UInt64(0), text: "")
    private var readBuffer = [UInt8](repeating: 0, count: 256 * 1024)

    init(
        _ configuration: NodeConfiguration,
        maxConnections: Int,
        refusal: Response,
        tls: NodeTLS,
        poller: Poller,
        log: Log,
        at now: Instant
    ) throws(SystemError) {
        self.poller = poller
        self.log = log
        self.tls = tls
        self.refusal = refusal
        self.now = now
        nextEvictionAt = now
        timers = configuration.timers
        limits.headerBytes = configuration.limits.headBytes
        limits.bodyBytes = configuration.limits.bodyBytes
        nodeHeader = String(configuration.node.number)
        let node = ("Verdict-Node", nodeHeader)
        lastLines = (
            ResponseSerializer.lines(of: Headers([node])),
            ResponseSerializer.lines(of: Headers([("Cache-Control", "no-store"), node]))
        )
        self.maxConnections = maxConnections
        acceptor = try Acceptor(
            configuration.http,
            .httpListener,
            poller: poller,
            log: log,
            component: "http"
        )
    }

    var port: UInt16 { acceptor?.port ?? 0 }
    var connectionCount: Int { connections.count }
    var isOverloaded: Bool { handshakes.isLong(at: now) }
    /// Whether `serveHandshakes` has work.
    var hasWaitingHandshakes: Bool { !handshakes.isEmpty }
    /// Whether `servePipelined` has work.
    var hasPipelined: Bool { !ready.isEmpty }

    func remoteAddress(of context: UInt64) -> String? {
        connections.find(context)?.stream.remoteAddress?.description
    }

    /// Begins an iteration.
    func setTime(_ now: Instant, wallMilliseconds: UInt64) {
        self.now = now
        spentOnHandshakes = 0
        let second = wallMilliseconds / 1000
        if second != date.second { date = (second, IMFFixdate.string(secondsSinceEpoch: second)) }
    }

    /// Extends all timeouts by a time in which the process was stopped, and could not read what clients sent.
    func forgivePause(nanoseconds pause: UInt64) {
        connections.forEach { $0.extendTimeouts(nanoseconds: pause) }
    }

    /// The context of a connection that closed with a request in flight.
    func nextAbandoned() -> UInt64? { abandoned.popLast() }

    /// Closes each connection after its next response, so that no client reuses one as the node stops.
    func endKeepAlive() { offersKeepAlive = false }

    /// Stops listening and closes idle connections; clients that have connected or sent a request get a response.
    func drain(_ sink: Sink) {
        accept(atMost: Listener.backlog)
        acceptor = nil
        connections.forEach { connection in
            if connection.acceptsRequest { read(connection, sink) }
            if connection.isBetweenRequests { closeWhenWritten(connection) }
        }
    }

    // MARK: Accepting

    /// - Parameter limit: keeps a flood of new connections from starving the open ones.
    func accept(atMost limit: Int = 256) {
        for _ in 0..<limit {
            guard let descriptor = acceptor?.accept(at: now) else { return }
            if connections.count >= maxConnections { evictIdle() }
            let context = connections.nextContext
            do throws(SystemError) {
                let output = OutputBuffer(keptCapacity: 16 * 1024)
                let stream = try ByteStream(
                    descriptor,
                    poller: poller,
                    token: context,
                    output: output
                )
                if connections.count < maxConnections {
                    counters.accepted += 1
                    if let session = tls.httpSession() {
                        stream.startTLS(session)
                    }
                    connections.insert(
                        HTTPConnection(stream, context: context, limits: limits, at: now)
                    )
                } else {
                    counters.refused += 1
                    // A handshake only to refuse would add to the overload.
                    if tls.settings.http == nil {
                        write(
                            refusal,
                            lastLines.cacheable,
                            keepsAlive: false,
                            isHead: false,
                            to: stream
                        )
                    }
                    _ = stream.flush()
                    stream.close()
                }
            } catch {
                log.error(
                    "http",
                    "cannot poll a connection; closing it",
                    ["error": .text("\(error)")]
                )
            }
        }
    }

    private func evictIdle() {
        guard nextEvictionAt <= now else { return }
        nextEvictionAt = now.advanced(by: HTTPServer.crowdedPause)
        connections.forEach { connection in
            if connection.isIdle(for: HTTPServer.crowdedIdle, at: now) { close(connection) }
        }
    }

    // MARK: Reading

    func handle(_ event: Poller.Event, _ sink: Sink) {
        guard let connection = connections.find(event.token) else { return }
        guard connection.stream.isHandshaking else { return handle(event, on: connection, sink) }
        let hasTime = spentOnHandshakes < Self.handshakeTime
        if connection.stream.tls?.hasReceived == false {
            if closeIfGone(connection) { return }
            guard hasTime, handshakes.isEmpty else {
                handshakes.add(event.token, at: now)
                return setReading(false, connection)
            }
        }
        // The poller reports a begun handshake again, before any new one is served.
        if hasTime { chargeToHandshakes { handle(event, on: connection, sink) } }
    }

    /// Begins waiting handshakes in the time that this iteration's events have left.
    func serveHandshakes(_ sink: Sink) {
        while spentOnHandshakes < Self.handshakeTime,
            let context = handshakes.next(isGone: { connections.find($0).map(closeIfGone) ?? true }
            ),
            let connection = connections.find(context)
        {
            setReading(true, connection)
            if !connection.isClosing { chargeToHandshakes { read(connection, sink) } }
        }
    }

    private func chargeToHandshakes(_ work: () -> Void) {
        let start = Clock.monotonic()
        work()
        spentOnHandshakes += Clock.monotonic() - start
    }

    /// Spends nothing on a client that has left before its handshake.
    private func closeIfGone(_ connection: HTTPConnection) -> Bool {
        guard connection.stream.isHandshaking, connection.stream.isHungUp else { return false }
        // A load balancer's TCP check has sent nothing.
        failHandshake(
            connection,
            "the client left before its turn",
            isTimeout: connection.stream.peek() != nil
        )
        return true
    }

    private func handle(_ event: Poller.Event, on connection: HTTPConnection, _ sink: Sink) {
        if event.isReadable {
            if connection.discardsInput {
                switch connection.stream.read(into: &readBuffer) {
                case .bytes, .wouldBlock: break
                case .closed, .failed: close(connection)
                }
            } else if !connection.isClosing, !connection.inputHasEnded {
                read(connection, sink)
            }
        }
        if event.isWritable { markDirty(connection) }
        if event.isBroken, connection.isClosing || connection.stream.interest.isEmpty {
            close(connection)
        }
    }

    private func read(_ connection: HTTPConnection, _ sink: Sink) {
        switch connection.stream.read(into: &readBuffer) {
        case .bytes(let count):
            counters.bytesReceived += UInt64(count)
            guard connection.receive(readBuffer[..<count]) else { return }
            parse(connection, sink)
            watchInput(connection)
        case .wouldBlock: break
        case .closed where connection.stream.isHandshaking:
            failHandshake(connection, "closed by the client")
        case .failed(let code) where connection.stream.isHandshaking:
            failHandshake(connection, connection.stream.describeFailure(of: "read", code: code))
        case .closed:
            // The client may have closed its side only: its requests are still answered.
            if connection.endInput() { woken.append(connection.context) }
            watchInput(connection)
            parse(connection, sink)
        case .failed: close(connection)
        }
    }

    private func failHandshake(
        _ connection: HTTPConnection,
        _ reason: String,
        isTimeout: Bool = false
    ) {
        close(connection)
        // A load balancer's TCP check connects and leaves.
        guard isTimeout || connection.stream.tls?.hasReceived == true else { return }
        counters.handshakeFailures += 1
        guard handshakeLines.allows(at: now) else { return }
        log.warning(
            "http",
            "TLS handshake failed; connection closed",
            [
                "address": .text(connection.stream.remoteAddress?.description ?? "unknown"),
                "reason": .text(reason),
                "left_out_before": .count(handshakeLines.takeLeftOut()),
            ]
        )
    }

    private func watchInput(_ connection: HTTPConnection) {
        setReading(connection.wantsInput, connection)
    }

    private func setReading(_ isOn: Bool, _ connection: HTTPConnection) {
        do {
            try connection.stream.setReading(isOn)
        } catch {
            log.error("http", "cannot poll a connection; closing it", ["error": .text("\(error)")])
            close(connection)
        }
    }

    /// Delivers one request, unless one is in flight; those behind it wait for `servePipelined`.
    private func parse(_ connection: HTTPConnection, _ sink: Sink) {
        while connection.acceptsRequest {
            guard connection.admitsNextRequest() else { return watchInput(connection) }
            switch connection.nextRequest(at: now) {
            case .needsMore:
                if connection.inputHasEnded { closeWhenWritten(connection) }
                return
            case .sendContinue:
                connection.stream.output.bytes.append(contentsOf: ResponseSerializer.continueBytes)
                markDirty(connection)
            case .request(let request): return sink(connection.context, .request(request))
            case .failed(let error): sink(connection.context, .malformed(error))
            }
        }
    }

    /// Delivers requests that waited behind an answered one, oldest first.
    ///
    /// They have a time budget of their own, so the list shrinks however many new requests arrive.
    func servePipelined(_ sink: Sink) {
        guard !ready.isEmpty else { return }
        let end = Clock.monotonic() + HTTPServer.pipelineTime
        var served = 0
        for index in ready.indices {
            let connection = ready[index]
            served += 1
            guard !connection.isClosing else { continue }
            connection.leave(.ready)
            if connection.hasBufferedInput { parse(connection, sink) }
            if !connection.isClosing { watchInput(connection) }
            connection.notePhase(at: now)
            if Clock.monotonic() >= end { break }
        }
        ready.removeFirst(served)
    }

    private func markReady(_ connection: HTTPConnection) {
        if connection.enter(.ready) { ready.append(connection) }
    }

    // MARK: Writing

    /// Queues the response to the request in flight; it is dropped if the connection has closed.
    func respond(to context: UInt64, _ response: Response, isCacheable: Bool) {
        guard let connection = connections.find(context) else { return }
        let framing = connection.finishRequest(offersKeepAlive: offersKeepAlive, at: now)
        write(
            response,
            isCacheable ? lastLines.cacheable : lastLines.other,
            keepsAlive: framing.keepsAlive,
            isHead: framing.isHead,
            to: connection.stream
        )
        markDirty(connection)
        if framing.keepsAlive { markReady(connection) }
    }

    private func write(
        _ response: Response,
        _ lastLines: [UInt8],
        keepsAlive: Bool,
        isHead: Bool,
        to stream: ByteStream
    ) {
        ResponseSerializer.append(
            response,
            date: date.text,
            keepAlive: keepsAlive,
            headOnly: isHead,
            lastLines: lastLines,
            into: &stream.output.bytes
        )
    }

    private func markDirty(_ connection: HTTPConnection) {
        if connection.enter(.dirty) { dirty.append(connection) }
    }

    /// Writes all queued output, with one system call for each connection.
    func flush() {
        for connection in dirty {
            connection.leave(.dirty)
            // It closed since it was marked, and is no longer in the poller.
            guard connections.find(connection.context) != nil else { continue }
            let (sent, stop) = connection.stream.flush()
            counters.bytesSent += UInt64(sent)
            switch stop {
            case nil: didFlush(connection)
            case .wouldBlock:
                connection.block(hasSent: sent > 0, at: now)
                // Nobody reads what comes after the last request.
                if connection.isClosing { watchInput(connection) }
            default: close(connection)
            }
        }
        dirty.removeAll(keepingCapacity: true)
    }

    private func didFlush(_ connection: HTTPConnection) {
        switch connection.flushed(at: now) {
        case .nothing: break
        case .close: close(connection)
        case .linger:
            connection.stream.finishWriting()
            setReading(true, connection)
        case .serveNext: markReady(connection)
        case .wakeStream: woken.append(connection.context)
        }
    }

    // MARK: Long polls and streams

    /// Makes `nextWoken` report when the client stops sending, before the request in flight is answered.
    func watch(_ context: UInt64) {
        guard let connection = connections.find(context) else { return }
        connection.watch()
        if connection.inputHasEnded { woken.append(context) }
    }

    /// A watched connection whose input has ended, or a stream that is no longer blocked.
    func nextWoken() -> UInt64? { woken.popLast() }
    var hasWoken: Bool { !woken.isEmpty }

    func hasInputEnded(_ context: UInt64) -> Bool {
        connections.find(context)?.inputHasEnded ?? true
    }

    func hasClientLeft(_ context: UInt64) -> Bool {
        connections.find(context).map { $0.inputHasEnded || $0.stream.isHungUp } ?? true
    }

    /// Whether the socket has refused some of the output.
    func isBlocked(_ context: UInt64) -> Bool { connections.find(context)?.blockedSince != nil }

    /// Answers the request in flight with 200 and a body of unknown length; no header may come from a client.
    ///
    /// This is the whole response to HEAD.
    func beginStream(to context: UInt64, headers: [(String, String)]) {
        guard let connection = connections.find(context), connection.beginStream() else { return }
        var head = "HTTP/1.1 200 OK\r\nDate: \(date.text)\r\nConnection: close\r\n"
        if connection.isChunked { head += "Transfer-Encoding: chunked\r\n" }
        for (name, value) in headers { head += "\(name): \(value)\r\n" }
        head += "Verdict-Node: \(nodeHeader)\r\n\r\n"
        connection.stream.output.bytes.append(contentsOf: head.utf8)
        markDirty(connection)
    }

    /// Queues a part of a stream's body; an empty part ends a chunked body.
    func write(_ bytes: [UInt8], toStream context: UInt64) {
        guard let connection = connections.find(context) else { return }
        let (stream, isChunked) = (connection.stream, connection.isChunked)
        if isChunked {
            stream.output.bytes.append(contentsOf: "\(String(bytes.count, radix: 16))\r\n".utf8)
        }
        stream.output.bytes.append(contentsOf: bytes)
        if isChunked { stream.output.bytes.append(contentsOf: "\r\n".utf8) }
        markDirty(connection)
    }

    /// Closes a stream at once, so not from inside a sink; a slow client loses what its socket does not take now.
    func endStream(_ context: UInt64) {
        guard let connection = connections.find(context) else { return }
        write([], toStream: context)
        counters.bytesSent += UInt64(connection.stream.flush().sent)
        connection.beginClosing()
        close(connection)
    }

    // MARK: Closing

    private func closeWhenWritten(_ connection: HTTPConnection) {
        connection.beginClosing()
        markDirty(connection)
    }

    private func close(_ connection: HTTPConnection) {
        if connection.hasRequestInFlight { abandoned.append(connection.context) }
        connection.close()
        connections.remove(connection)
    }

    /// Ends connections that are too slow or idle for too long.
    ///
    /// - Returns: false if connections can no longer be accepted.
    func tick(_ sink: Sink) -> Bool {
        connections.forEach { checkTimeout($0, sink) }
        return acceptor?.tick(at: now) ?? true
    }

    private func checkTimeout(_ connection: HTTPConnection, _ sink: Sink) {
        switch connection.timeout(timers, at: now) {
        case nil: break
        case .handshake: failHandshake(connection, "timed out", isTimeout: true)
        case .connection: close(connection)
        case .request:
            connection.reject()
            sink(connection.context, .timedOut)
        }
    }
}
