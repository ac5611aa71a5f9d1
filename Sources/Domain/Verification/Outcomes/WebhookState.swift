/// How far the feed has been delivered to one endpoint; its URL and secrets are configuration.
///
/// Every item below `cursor` has been delivered, filtered out or skipped, or is among the retries or the dead letters.
package struct WebhookState: Hashable, Sendable {
    package struct Retry: Hashable, Sendable {
        package var sequence: UInt64
        /// Failed tries so far.
        package var tries: UInt32
        package var dueAt: WallTime

        package init(sequence: UInt64, tries: UInt32, dueAt: WallTime) {
            self.sequence = sequence
            self.tries = tries
            self.dueAt = dueAt
        }
    }

    package struct Failure: Hashable, Sendable {
        package var reason: String
        package var at: WallTime

        package init(reason: String, at: WallTime) {
            self.reason = reason
            self.at = at
        }
    }

    /// What the leader has done since the state that it knows.
    package struct Progress: Hashable, Sendable {
        /// That of the state that it began from; progress from before an operator's action is ignored.
        package var revision: UInt64
        package var cursor: UInt64
        /// New or changed.
        package var retries: [Retry] = []
        /// No longer retried.
        package var finished: [UInt64] = []
        package var deadLetters: [UInt64] = []
        /// The new total.
        package var skipped: UInt64
        package var lastFailure: Failure?

        /// Progress that changes nothing yet.
        package init(from state: WebhookState) {
            (revision, cursor) = (state.revision, state.cursor)
            (skipped, lastFailure) = (state.skipped, state.lastFailure)
        }

        init(revision: UInt64, cursor: UInt64, skipped: UInt64) {
            (self.revision, self.cursor, self.skipped) = (revision, cursor, skipped)
        }
    }

    package enum Action: Hashable, Sendable {
        /// Adds the endpoint at the end of the feed, unless it is known.
        case register
        case progress(Progress)
        case pause
        /// Also makes all retries due.
        case resume
        case replayDeadLetters
        case discardDeadLetters
        /// Sends everything again from a sequence on.
        case rewind(to: UInt64)
    }

    /// Names ever registered, at most.
    package static let maxEndpoints = 256
    /// With so many the endpoint pauses.
    package static let maxDeadLetters = 10_000

    package let name: String
    /// Counts operators' actions.
    package var revision: UInt64 = 0
    package var cursor: UInt64
    package var isPaused = false
    /// Both ascending by sequence.
    package var retries: [Retry] = []
    package var deadLetters: [UInt64] = []
    /// Items that were forgotten before they could be delivered.
    package var skipped: UInt64 = 0
    package var lastFailure: Failure?

    package mutating func apply(_ action: Action) {
        switch action {
        case .register: return
        case .progress(let progress): return apply(progress)
        case .pause: isPaused = true
        case .resume:
            isPaused = false
            for at in retries.indices { retries[at].dueAt = WallTime(milliseconds: 0) }
        case .replayDeadLetters:
            merge(
                deadLetters.map { Retry(sequence: $0, tries: 0, dueAt: WallTime(milliseconds: 0)) }
            )
            deadLetters = []
        case .discardDeadLetters: deadLetters = []
        case .rewind(let sequence):
            cursor = min(cursor, sequence)
            retries.removeAll { [cursor] in $0.sequence >= cursor }
            deadLetters.removeAll { [cursor] in $0 >= cursor }
        }
        revision += 1
    }

    private mutating func apply(_ progress: Progress) {
        guard progress.revision == revision else { return }
        cursor = max(cursor, progress.cursor)
        (skipped, lastFailure) = (progress.skipped, progress.lastFailure)
        let finished = Set(progress.finished)
        retries.removeAll { finished.contains($0.sequence) }
        merge(progress.retries)
        guard !progress.deadLetters.isEmpty else { return }
        deadLetters = Set(deadLetters + progress.deadLetters).sorted()
        if deadLetters.count >= WebhookState.maxDeadLetters { isPaused = true }
    }

    private mutating func merge(_ changed: [Retry]) {
        guard !changed.isEmpty else { return }
        retries = Dictionary((retries + changed).map { ($0.sequence, $0) }) { $1 }.values
            .sorted { $0.sequence < $1.sequence }
    }
}

package struct WebhookCommand: Hashable, Sendable {
    package var name: String
    package var action: WebhookState.Action
    /// Set if an operator waits for it.
    package var request: RequestID?

    package init(_ action: WebhookState.Action, name: String, request: RequestID? = nil) {
        (self.action, self.name, self.request) = (action, name, request)
    }
}

extension StateMachine {
    package func webhook(_ name: String) -> WebhookState? { webhooks.first { $0.name == name } }

    private func stream(of name: String) -> FeedStream {
        clusterRules.hasAlerts ? FeedStream(ofWebhookState: name) : .outcomes
    }

    mutating func apply(_ command: WebhookCommand) {
        guard let at = webhooks.firstIndex(where: { $0.name == command.name }) else {
            if command.action == .register, webhooks.count < WebhookState.maxEndpoints {
                webhooks.append(
                    WebhookState(name: command.name, cursor: feed(stream(of: command.name)).count)
                )
            }
            return
        }
        webhooks[at].apply(command.action)
        let state = webhooks[at]
        digest.fold {
            for number in [
                state.revision, state.cursor, UInt64(state.retries.count),
                UInt64(state.deadLetters.count),
            ] {
                $0.append(varint: number)
            }
        }
    }
}

/// Each stream has its own sequence, so an endpoint that changes its stream must not keep its cursor.
extension FeedStream {
    /// No endpoint's name has a slash.
    private var webhookPrefix: String {
        switch self {
        case .outcomes: ""
        case .alerts: "alerts/"
        case .disputes: "disputes/"
        }
    }

    package init(ofWebhookState name: String) {
        self = Self.allCases.last { name.utf8.starts(with: $0.webhookPrefix.utf8) } ?? .outcomes
    }

    /// The name under which the state keeps an endpoint's progress.
    package func webhookState(of endpoint: String) -> String { webhookPrefix + endpoint }
}
