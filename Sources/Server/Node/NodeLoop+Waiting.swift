import Configuration
import HTTP
import Raft
import Reactor
import Replica
import Requests
import Verification

/// Admits, schedules and ends requests with `wait` and event streams.
extension NodeLoop {
    /// Nanoseconds of an iteration for waiting readers, their socket writes included; the rest wait for the next one.
    private static let readerTime: UInt64 = 250_000

    /// Half of the connections always remain for callbacks.
    var waitingLimit: Int { min(configuration.limits.waitingRequests, http.maxConnections / 2) }

    private var isLeaving: Bool { shutdown.isRequested || ending != nil }

    /// Gives a request one of the places for waiting readers; `answer` frees it.
    ///
    /// A stopping node admits it too and ends it in the same iteration: `EventSource` never retries a 503.
    func admitReader(_ kind: WaitingReader.Kind, _ request: Request, _ exchange: Exchange)
        throws(Problem)
    {
        http.watch(exchange.context)
        guard readers[exchange.context] == nil else { return }
        let reader = WaitingReader(kind, request, exchange, since: now)
        guard readers.hasPlace(for: reader, limit: waitingLimit) else {
            throw .tooManyWaiting(limit: waitingLimit, isShare: readers.count < waitingLimit)
        }
        // From here `waitsUntil` has the limit; a passed deadline would fail the final read.
        exchange.holdLimit = nil
        readers.insert(reader)
    }

    /// Whether a request that has nothing to report yet has time left.
    func mayWait(_ exchange: Exchange) -> Bool { exchange.waitsUntil.map { now < $0 } ?? false }

    /// Answers with an attempt, or holds the request while the attempt is open.
    func answerOrWait(_ view: AttemptView, _ exchange: Exchange) {
        guard !view.state.isTerminal, mayWait(exchange), let request = exchange.request else {
            return answer(exchange, json(AttemptBody.bytes(view, keys: bodies.keys)))
        }
        do {
            try admitReader(.attempt(view.attempt), request, exchange)
        } catch {
            return answer(exchange, error.response)
        }
        if replica.newlyDecided == nil { replica.newlyDecided = [] }
    }

    /// Serves the readers that have something to do; it runs after an iteration's other output is sent.
    func serveReaders(isSweepDue: Bool) {
        readers.wake(atEndOf: .outcomes, count: replica.machine.feed.count)
        readers.wake(atEndOf: .alerts, count: replica.machine.alerts.count)
        while let context = http.nextWoken() { readers.wake(context) }
        guard readers.count > 0 else { return }
        if isSweepDue || isLeaving { sweepReaders() }
        let end = Clock.monotonic() + NodeLoop.readerTime
        while let reader = readers.next() {
            resume(reader)
            http.flush()
            takeAbandoned()
            if !isLeaving, Clock.monotonic() >= end { break }
        }
        if readers.hasQueued || http.hasWoken { needsTurn = true }
    }

    private func sweepReaders() {
        let isOver = isLeaving || !replica.isServing
        let isCutOff = replica.isWithoutQuorum(at: now)
        for reader in readers.all {
            let exchange = reader.exchange
            if reader.isStream, isOver {
                endStream(exchange)
                continue
            }
            if isOver { exchange.waitsUntil = now }
            if !mayWait(exchange) || reader.isStream && isCutOff { readers.wake(exchange.context) }
        }
    }

    private func resume(_ reader: WaitingReader) {
        let exchange = reader.exchange
        // A reader that waits for the disk continues by itself.
        guard exchange.step == nil, !reader.isAnswering, let route = exchange.route else { return }
        // A client that has closed only its sending side still gets a response.
        if http.hasInputEnded(exchange.context) {
            if reader.isStream { return endStream(exchange) }
            exchange.waitsUntil = now
        }
        do throws(Problem) {
            // The token may have been removed, or have expired, since the request came.
            try authorize(reader.request, for: route.kind, exchange)
            switch reader.kind {
            case .attempt(let attempt):
                // The first read confirmed this node's state, so the local state is new enough.
                reader.isAnswering = true
                exchange.handler = nil
                exchange.waitsUntil = nil
                try handle(attempt, reader.request, exchange) { () throws(Problem) in
                    .attempt(isLocal: true)
                }
            case .page(let feed): try readPage(feed, reader.request, exchange, isCurrent: true)
            case .stream(let range): try continueStream(range, exchange)
            }
        } catch {
            if reader.isStream { endStream(exchange) } else { answer(exchange, error.response) }
        }
    }
}
