import Providers
import Raft
package import Replica
package import Verification

/// Counts outcomes and fraud reports by flow, so that their sum over all nodes is the cluster's total.
///
/// Every node applies every entry, and applies it again after a restart. So a node counts only the
/// entries of terms that it led while it ran: a term has one leader, and no replay leads it again.
package struct OutcomeMetrics {
    private struct Flow {
        let name: String
        /// By state, then by platform.
        var outcomes = states.map { _ in platforms.map { _ in UInt64(0) } }
        /// By state.
        var durations = states.map { _ in CallHistogram() }
        var fraudReports: UInt64 = 0
        var disputes: UInt64 = 0
        var causes: [OutcomeCause: UInt64] = [:]
    }

    /// Each flow adds about 180 series.
    private static let maxFlows = 32
    private static let other = "other"
    private static let states = AttemptState.allCases.filter(\.isTerminal)
    private static let platforms = providerNames + ["json", "none", other]

    /// The last is `other`.
    private var flows = [Flow(name: other)]
    private var ledTerms: Set<Term> = []

    package init(flows names: [String] = []) { add(flows: names) }

    /// A removed flow keeps its series, since its open attempts still end.
    mutating func add(flows names: [String]) {
        for name in names.sorted()
        where flows.count <= Self.maxFlows && !flows.contains(where: { $0.name == name }) {
            flows.insert(Flow(name: name), at: flows.count - 1)
        }
    }

    /// Counts what the replica has applied since the last call.
    ///
    /// A new leader commits nothing in the iteration that elects it, so one call per iteration misses nothing.
    package mutating func collect(
        _ observations: [Observation],
        from replica: borrowing ReplicaNode
    ) {
        if replica.raft.role == .leader { ledTerms.insert(replica.raft.currentTerm) }
        guard !ledTerms.isEmpty else { return }
        for observation in observations {
            let term = replica.raft.term(at: LogIndex(observation.index.number))
            if let term, ledTerms.contains(term) { count(observation) }
        }
    }

    mutating func countDispute(in flow: String) { flows[position(of: flow)].disputes += 1 }

    private func position(of flow: String) -> Int {
        flows.firstIndex { $0.name == flow } ?? flows.count - 1
    }

    private mutating func count(_ observation: Observation) {
        let flow = position(of: observation.flow)
        switch observation.event {
        // `DisputeReporter` chooses the node that counts it.
        case .disputed: break
        case .fraudReported: flows[flow].fraudReports += 1
        case .decided(let state, let provider, let milliseconds):
            guard let state = Self.states.firstIndex(of: state) else { return }
            let name = provider == Callback.ownProvider ? "json" : provider ?? "none"
            let platform = Self.platforms.firstIndex(of: name) ?? Self.platforms.count - 1
            flows[flow].outcomes[state][platform] += 1
            if let cause = observation.cause { flows[flow].causes[cause, default: 0] += 1 }
            flows[flow].durations[state].observe(milliseconds: milliseconds)
        }
    }

    /// Writes every series, even at 0: `rate()` misses the first event of one that appears with it.
    package func write(to text: inout PrometheusText) {
        text.begin(
            "verdict_flow_outcomes_total",
            .counter,
            help: "Attempts decided under this node's leadership; sum over the nodes."
        )
        forEachState { labels, flow, state in
            for (platform, count) in zip(Self.platforms, flow.outcomes[state]) {
                text.sample(labels + [("platform", platform)], count)
            }
        }
        text.begin(
            "verdict_outcome_causes_total",
            .counter,
            help: "Attempts that ended unverified under this node's leadership; sum over the nodes."
        )
        for flow in flows {
            for cause in OutcomeCause.allCases {
                text.sample([("flow", flow.name), ("cause", cause.name)], flow.causes[cause] ?? 0)
            }
        }
        text.begin(
            "verdict_time_to_outcome_seconds",
            .histogram,
            help: "Time from open to outcome, under this node's leadership; sum over the nodes."
        )
        forEachState { labels, flow, state in flow.durations[state].write(labels, to: &text) }
        text.counter(
            "verdict_fraud_reports_total",
            "Attempts reported as fraud under this node's leadership; sum over the nodes.",
            by: "flow",
            flows.map { ($0.name, $0.fraudReports) }
        )
        text.counter(
            "verdict_disputed_outcomes_total",
            "Reports of another outcome than the decided one, under this node's leadership; sum over the nodes.",
            by: "flow",
            flows.map { ($0.name, $0.disputes) }
        )
    }

    private func forEachState(_ body: (PrometheusText.Labels, Flow, _ state: Int) -> Void) {
        for flow in flows {
            for (position, state) in Self.states.enumerated() {
                body([("flow", flow.name), ("state", state.name)], flow, position)
            }
        }
    }
}
