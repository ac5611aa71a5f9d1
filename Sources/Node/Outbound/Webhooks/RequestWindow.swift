import Raft

/// How many requests one endpoint may have in flight: one more after each fast response, and half after a timeout.
struct RequestWindow {
    private static let initialSize = 8
    private static let minSize = 4
    /// A response is fast within this share of the timeout, or this multiple of the fastest one.
    private static let fastShare = 0.25
    private static let fastMultiple = 1.25

    private(set) var size: Int
    private let maxSize: Int
    private let timeout: Duration
    /// Since the last timeout.
    private var fastest: Duration
    private var newestAnswered = Instant(nanoseconds: 0)

    init(maxSize: Int, timeout: Duration) {
        self.maxSize = maxSize
        self.timeout = timeout
        size = min(Self.initialSize, maxSize)
        fastest = timeout
    }

    /// `inFlight` includes its request.
    mutating func answered(sentAt: Instant, inFlight: Int, at now: Instant) {
        let latency = Duration.nanoseconds(now.nanoseconds(since: sentAt))
        fastest = min(fastest, latency)
        newestAnswered = max(newestAnswered, sentAt)
        // An unused window grows only while a single worker could serve all of it in time.
        let mayGrow = inFlight > size / 2 || latency * size < timeout / 2
        // More requests at once help only while they do not queue at the receiver.
        if mayGrow, latency <= max(timeout * Self.fastShare, fastest * Self.fastMultiple) {
            size = min(size + 1, maxSize)
        }
    }

    /// If a later request was answered, this one did not wait in a queue.
    mutating func timedOut(sentAt: Instant) {
        guard newestAnswered <= sentAt else { return }
        size = max(size / 2, min(Self.minSize, maxSize))
        fastest = timeout
    }
}
