internal import Raft
package import Verification

/// What a leader proposes by itself for the feed and the webhooks.
extension ReplicaNode {
    /// Gives the feed an origin, and registers new endpoints.
    mutating func proposeFeedSetupIfDue() {
        guard raft.role == .leader, let origin = configuration.state.feedOrigin,
            machine.clusterRules.hasFeed, isServing
        else { return }
        var commands: [Command] = []
        if machine.feed.origin == nil {
            // Endpoints without an origin come from a backup, and their receivers may have seen a later history.
            commands =
                machine.webhooks.map { .webhook(WebhookCommand(.pause, name: $0.name)) } + [
                    .feedOrigin(origin)
                ]
        }
        if machine.webhooks.count < WebhookState.maxEndpoints {
            for name in configuration.state.webhooks
            where machine.webhook(name) == nil
                && FeedStream(ofWebhookState: name).level <= machine.level
            {
                commands.append(.webhook(WebhookCommand(.register, name: name)))
            }
        }
        guard !commands.isEmpty, isTimeKnown else { return }
        proposer.propose(settings: commands, raft, applied: appliedIndex)
    }

    /// The feed is about to get its origin.
    var awaitsFeedOrigin: Bool {
        machine.clusterRules.hasFeed && machine.feed.origin == nil
            && configuration.state.feedOrigin != nil
    }

    /// Whether this node leads, and its state has all that earlier leaders committed.
    package var isCurrentLeader: Bool {
        raft.role == .leader && isServing && raft.term(at: appliedIndex) == raft.currentTerm
    }

    /// Adds a webhook's progress or pause to the leader's next proposal; it is not retried.
    package mutating func propose(_ action: WebhookState.Action, of name: String) {
        guard raft.proposalRefusal == nil else { return }
        proposer.propose(.webhook(WebhookCommand(action, name: name)))
    }
}
