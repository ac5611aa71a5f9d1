import Verification

/// The items that this node's settings send to a webhook.
struct WebhookFilter: Equatable {
    let states: Set<AttemptState>
    let flows: FlowFilter

    func allows(_ item: FeedItemHeader) -> Bool { flows.allows(item.flow) && allowsState(of: item) }

    func allowsState(of item: FeedItemHeader) -> Bool {
        !item.isOutcome || states.contains(item.state)
    }
}
