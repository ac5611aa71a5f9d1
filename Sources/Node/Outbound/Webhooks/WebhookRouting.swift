import Raft
import Replica
import Verification

/// Decides whether the leader sends an item to one webhook, while the nodes' settings may differ.
///
/// The leader's settings decide every flow that they list or define. Any other flow is either newer than those
/// settings or retired, and only the other members' announcements tell which.
struct WebhookRouting: Equatable {
    enum Choice: Equatable {
        case send, passOver
        /// A member lists the item's flow, so the item waits for a leader that does too.
        case awaitReload
        /// No member that responds lists the flow, but this silent one may.
        case awaitAnnouncement(from: NodeID)
        /// A member has listed the flow, and this node does not define it, so an operator decides.
        case deadLetter
    }

    private let filter: WebhookFilter
    private let definedFlows: Set<String>
    private let listedFlows: ListedFlows.Boundaries
    /// What each member that is not silent has announced for this webhook.
    private let announcedFlows: [FlowFilter]
    private let silentMember: NodeID?

    /// `name` is that of the webhook's replicated state.
    init(
        _ name: String,
        _ filter: WebhookFilter,
        definedFlows: Set<String>,
        listedFlows: ListedFlows.Boundaries,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    ) {
        self.filter = filter
        self.definedFlows = definedFlows
        self.listedFlows = listedFlows
        // A webhook without a limit lists every flow.
        let peers = filter.flows.isLimited ? replica.peerStates : []
        let announcements = peers.filter { !$0.isSilentAboutWebhooks(at: now) }.flatMap(\.webhooks)
        announcedFlows = announcements.filter { $0.name == name }.map(\.flows)
        silentMember = peers.first { $0.isSilentAboutWebhooks(at: now) }?.node
    }

    func choice(for item: FeedItemHeader, settled: SettledItems) -> Choice {
        if filter.allows(item) { return .send }
        if filter.flows.allows(item.flow) || definedFlows.contains(item.flow) { return .passOver }
        if announcedFlows.contains(where: { $0.allows(item.flow) }) { return .awaitReload }
        if let silentMember { return .awaitAnnouncement(from: silentMember) }
        guard let boundary = listedFlows[item.flow], !settled.contains(item.sequence) else {
            return .passOver
        }
        return item.index > boundary && filter.allowsState(of: item) ? .deadLetter : .passOver
    }
}
