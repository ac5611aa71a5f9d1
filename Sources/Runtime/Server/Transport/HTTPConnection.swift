import HTTP
import Raft
import Reactor

/// One client's connection: at most one request of it is being answered at a time, so that
/// pipelined requests are answered in their order.
final class HTTPConnection {
    enum StreamFraming { case chunked, untilClose }

    let stream: ByteStream
    /// Its slot and generation; names the connection to those who answer its requests.
    let context: UInt64
    var parser: RequestParser
    /// How the response to the request in flight is framed; nil if there is none.
    var pending: (isHead: Bool, keepsAlive: Bool)?
    /// The request in flight may last long, so the end of input and of a blocked write are reported.
    var isWatched = false
    /// Set once the response in flight is a stream; it ends with the connection.
    var streamFraming: StreamFraming?
    /// No request is taken any more; it is closed when all is written.
    var isClosing = false
    /// The client is in the middle of a request that is refused: closing at once would have its
    /// system throw our answer away, so what still comes is read and dropped for a while.
    var lingers = false
    /// The client has closed its side; what it sent before is still answered.
    var inputHasEnded = false
    /// All that has come is taken: the next request, if it has begun, is not here whole.
    var awaitsMore = true
    /// Whether it is in the list of those of which the next request may have come already.
    var isReady = false
    /// Requests wait because the client does not take its answers.
    var isThrottled = false
    /// Since when bytes wait that the client does not take.
    var blockedSince: Instant?
    /// Whether it is in the list of those to be written in this turn.
    var isDirty = false
    /// The parser's phase and since when, for the time-outs.
    var phase = RequestParser.Phase.idle
    var phaseSince: Instant

    init(_ stream: ByteStream, context: UInt64, limits: MessageLimits, at now: Instant) {
        self.stream = stream
        self.context = context
        self.parser = RequestParser(limits: limits)
        self.phaseSince = now
    }
}
