package import Replica
package import Verification

/// What the caller of a `RequestHandler` passes to it.
extension RequestHandler {
    package enum Operation {
        case open(IncomingOpen)
        /// Makes the local state current, and restarts the request; see `mustCatchUp`.
        case catchUp
        /// For an attempt that is unknown here: restarts the request once the local state is current, or refuses it.
        case awaitAttempt
        /// Includes polls.
        case callback(IncomingCallback)
        /// Asks for another call.
        case dial(key: String, DialTerms, Origin)
        case attempt(isLocal: Bool)
        case timeline(isLocal: Bool)
    }

    package enum Kind: Sendable {
        case open
        /// A callback, or a request for another call.
        case change
        case read
    }

    /// What a node would refuse a request for, although it may only be behind the cluster.
    package enum Doubt: Sendable {
        case levelTooLow
        /// Another node, with another configuration, may have opened the attempt just now.
        case configuration
        case noFeedOrigin
    }

    /// What the replica reported on the request's context.
    package enum Event {
        case loaded(isReady: Bool)
        case chunkRead([UInt8])
        case read(isReady: Bool)
        case completed(Completion.Result)
        /// These two come from the caller; a result is `right`, `wrong`, `failed` or `notSent`.
        case checked(DigitsEntry, error: String = "")
        case timePassed

        package init(_ load: LoadCompletion) {
            self = load.chunk.map(Event.chunkRead) ?? .loaded(isReady: load.isReady)
        }
    }
}
