import Configuration
import HTTP
import Raft
import Reactor

/// One client's connection, which has at most one request in flight, so that pipelined ones are answered in order.
///
/// It keeps the state and decides what may happen next. `HTTPServer` performs the I/O.
final class HTTPConnection {
    private enum State {
        /// Waits for a request, or for the rest of one.
        case receiving
        /// A request is in flight; `isWatched` asks for a report when the client stops sending.
        case responding(Framing, isWatched: Bool)
        /// The response in flight is a stream, which ends with the connection.
        case streaming(isChunked: Bool, isWatched: Bool)
        /// The response is queued, and the next request may be buffered already.
        case answered
        /// The next request waits until the client has taken the earlier responses.
        case throttled
        /// A malformed or slow request waits for its error response.
        case rejecting
        /// After that response, input is dropped for a while. Closing at once would make the client's system discard it.
        case lingering
        /// Closes once the output is written.
        case closing
        case closed
    }

    struct Framing {
        var isHead = false
        var keepsAlive = false
    }

    /// What the server has to do once all output is written.
    enum AfterFlush { case nothing, close, linger, serveNext, wakeStream }

    enum Timeout { case handshake, request, connection }

    /// Bytes of requests that may wait behind the one in flight.
    private static let maxWaitingBytes = 256 * 1024
    /// Unsent bytes at which the next request has to wait.
    private static let maxUnsentBytes = 64 * 1024
    /// How long the rest of a refused request is read and dropped.
    private static let lingerTime = Duration.seconds(2)
    /// The longest that a client may take none of its output.
    private static let maxBlockedTime = Duration.seconds(60)

    let stream: ByteStream
    /// Its slot and generation; names the connection to those who answer its requests.
    let context: UInt64
    private var state = State.receiving
    /// The client has closed its side; what it sent before is still answered.
    private(set) var inputHasEnded = false
    /// Since when bytes wait that the client does not take.
    private(set) var blockedSince: Instant?
    private var parser: RequestParser
    /// The parser's phase and since when, for the timeouts.
    private var phase = RequestParser.Phase.idle
    private var phaseSince: Instant
    private var queues: Queues = []

    init(_ stream: ByteStream, context: UInt64, limits: MessageLimits, at now: Instant) {
        self.stream = stream
        self.context = context
        self.parser = RequestParser(limits: limits)
        self.phaseSince = now
    }

    var hasRequestInFlight: Bool {
        switch state {
        case .responding, .streaming, .rejecting: true
        case .receiving, .answered, .throttled, .lingering, .closing, .closed: false
        }
    }

    var isClosing: Bool {
        switch state {
        case .lingering, .closing, .closed: true
        case .receiving, .responding, .streaming, .answered, .throttled, .rejecting: false
        }
    }

    var acceptsRequest: Bool { !hasRequestInFlight && !isClosing }
    /// No request is in flight, and no part of one has arrived.
    var isBetweenRequests: Bool { acceptsRequest && parser.phase == .idle }

    // MARK: Input

    var discardsInput: Bool {
        switch state {
        case .rejecting, .lingering: true
        default: false
        }
    }

    /// Whether the server should poll for input.
    var wantsInput: Bool {
        guard !inputHasEnded else { return false }
        return switch state {
        case .receiving, .rejecting, .lingering: true
        case .responding, .streaming, .answered: parser.bufferedByteCount <= Self.maxWaitingBytes
        case .throttled, .closing, .closed: false
        }
    }

    /// Whether parsing can make progress without another read.
    var hasBufferedInput: Bool { parser.bufferedByteCount > 0 || inputHasEnded }

    /// Returns false if it drops the bytes, because no request can follow a stream.
    func receive(_ bytes: ArraySlice<UInt8>) -> Bool {
        if case .streaming = state { return false }
        parser.feed(bytes)
        return true
    }

    /// Returns whether the request in flight has asked to hear of this.
    func endInput() -> Bool {
        inputHasEnded = true
        switch state {
        case .responding(_, let isWatched), .streaming(_, let isWatched): return isWatched
        default: return false
        }
    }

    /// Returns false, and throttles the connection, if too much output waits for the next request to be parsed.
    func admitsNextRequest() -> Bool {
        guard stream.output.count >= Self.maxUnsentBytes else { return true }
        state = .throttled
        return false
    }

    /// Parses on, while `acceptsRequest` holds.
    func nextRequest(at now: Instant) -> RequestParser.Step {
        let event = parser.next()
        switch event {
        case .needsMore:
            state = .receiving
            notePhase(at: now)
        case .sendContinue: break
        case .request(let request):
            // The next request has its own timeout, even if part of it is here already.
            phase = .idle
            let framing = Framing(isHead: request.method == .head, keepsAlive: request.keepsAlive)
            state = .responding(framing, isWatched: false)
        case .failed: reject()
        }
        return event
    }

    func reject() { state = .rejecting }

    func notePhase(at now: Instant) {
        // Staying in `idle` after a response restarts the idle timeout.
        guard parser.phase != phase || parser.phase == .idle else { return }
        phase = parser.phase
        phaseSince = now
    }

    // MARK: Output

    /// Ends the request in flight, and returns how its response has to be framed.
    func finishRequest(offersKeepAlive: Bool, at now: Instant) -> Framing {
        var framing = Framing()
        switch state {
        case .responding(let requested, _):
            let isLast = inputHasEnded && parser.bufferedByteCount == 0
            framing = requested
            framing.keepsAlive = requested.keepsAlive && offersKeepAlive && !isLast
            state = framing.keepsAlive ? .answered : .closing
        case .streaming: state = .closing
        case .rejecting: state = .lingering
        case .receiving, .answered, .throttled, .lingering, .closing, .closed:
            fatalError("invariant broken: a response without a request")
        }
        phaseSince = now
        return framing
    }

    func watch() {
        switch state {
        case .responding(let framing, _): state = .responding(framing, isWatched: true)
        case .streaming(let isChunked, _): state = .streaming(isChunked: isChunked, isWatched: true)
        default: break
        }
    }

    /// Turns the response into a stream, which for HEAD ends at once; returns false if no request waits for one.
    func beginStream() -> Bool {
        guard case .responding(let framing, let isWatched) = state else { return false }
        // Many clients buffer a body that has no chunks. HTTP/1.0 lacks them, and by default keeps no connection alive.
        state =
            framing.isHead
            ? .closing : .streaming(isChunked: framing.keepsAlive, isWatched: isWatched)
        return true
    }

    var isChunked: Bool { if case .streaming(true, _) = state { true } else { false } }

    /// The socket has refused some of the output.
    func block(hasSent: Bool, at now: Instant) {
        if blockedSince == nil || hasSent { blockedSince = now }
    }

    func flushed(at now: Instant) -> AfterFlush {
        let wasBlocked = blockedSince.take() != nil
        switch state {
        case .streaming: return wasBlocked ? .wakeStream : .nothing
        case .throttled:
            state = .answered
            return .serveNext
        case .lingering:
            phaseSince = now
            return .linger
        case .closing: return .close
        case .receiving, .responding, .answered, .rejecting, .closed: return .nothing
        }
    }

    /// Takes no further request, and abandons none.
    func beginClosing() { state = .closing }

    func close() {
        stream.close()
        state = .closed
    }

    // MARK: Timeouts

    func timeout(_ timers: NodeConfiguration.Timers, at now: Instant) -> Timeout? {
        func isOver(_ limit: Duration) -> Bool { phaseSince.advanced(by: limit) <= now }
        if stream.isHandshaking { return isOver(timers.httpHead) ? .handshake : nil }
        if let blockedSince {
            let limit = min(timers.httpIdle, Self.maxBlockedTime)
            return blockedSince.advanced(by: limit) <= now ? .connection : nil
        }
        if isClosing { return isOver(Self.lingerTime) ? .connection : nil }
        if hasRequestInFlight || queues.contains(.ready) { return nil }
        return switch phase {
        case .idle, .closed: isOver(timers.httpIdle) ? .connection : nil
        case .head: isOver(timers.httpHead) ? .request : nil
        case .body: isOver(timers.httpBody) ? .request : nil
        }
    }

    /// Whether it has had nothing to write and no request's head for this long.
    func isIdle(for duration: Duration, at now: Instant) -> Bool {
        acceptsRequest && stream.output.isEmpty && !queues.contains(.ready)
            && (phase == .idle || phase == .head) && phaseSince.advanced(by: duration) <= now
    }

    func extendTimeouts(nanoseconds: UInt64) {
        phaseSince = phaseSince.advanced(nanoseconds: nanoseconds)
        blockedSince = blockedSince?.advanced(nanoseconds: nanoseconds)
    }

    // MARK: The server's queues

    struct Queues: OptionSet {
        let rawValue: UInt8

        /// Those that may hold a further request.
        static let ready = Queues(rawValue: 1)
        /// Those with output to flush.
        static let dirty = Queues(rawValue: 2)
    }

    /// Returns false if it is in that queue already.
    func enter(_ queue: Queues) -> Bool { queues.insert(queue).inserted }
    func leave(_ queue: Queues) { queues.remove(queue) }
}
