import Client

/// Decides whether the other voters would go on deciding without one node.
struct StopCheck {
    private let leader: ClusterView
    private let views: [Int: ClusterView]
    /// The nodes of the cluster file.
    private let asked: [ClusterSummary.Node]

    init(
        leader: ClusterView,
        _ answers: [(node: Int, view: ClusterView)],
        asked: [ClusterSummary.Node]
    ) {
        self.asked = asked
        self.leader = leader
        views = Dictionary(answers.map { ($0.node, $0.view) }) { first, _ in first }
    }

    /// Why there is no answer from a node.
    static func silence(of node: Int, asked: [ClusterSummary.Node]) -> String {
        guard let row = asked.first(where: { $0.node == node }) else {
            return "was not asked, because the cluster file is outdated"
        }
        return row.refuses_token ? "refuses tokens.read of the cluster file" : "does not respond"
    }

    /// Empty if they would.
    func reasonsNotToStop(_ node: Int) -> [String] {
        let voters = leader.nodes.filter { $0.role != "learner" }.map(\.node)
        let majority = voters.count / 2 + 1
        let others = voters.filter { $0 != node }
        guard others.count >= majority else {
            return ["a majority needs \(majority) of the \(voters.count) voters"]
        }
        let fit = others.filter { fault(of: $0) == nil }
        if hasLinkedGroup(of: majority, among: fit[...]) { return [] }
        let faults = others.compactMap { other in fault(of: other).map { "node \(other) \($0)" } }
        let links = fit.flatMap { one in
            fit.filter { one < $0 && !areLinked(one, $0) }
                .map { "the link between nodes \(one) and \($0) is broken" }
        }
        return faults + links
    }

    private func row(of node: Int, at observer: Int) -> ClusterView.Node? {
        views[observer]?.nodes.first { $0.node == node }
    }

    private func fault(of node: Int) -> String? {
        guard let own = row(of: node, at: node) else { return Self.silence(of: node, asked: asked) }
        if let condition = own.condition, condition != "healthy" { return "is \(condition)" }
        if own.avoids_leading?.contains("stopping") == true { return "is stopping" }
        if let disk = own.disk, ["stalled", "full"].contains(disk) { return "has a \(disk) disk" }
        return own.caught_up == true ? nil : "has not caught up"
    }

    private func areLinked(_ one: Int, _ other: Int) -> Bool {
        row(of: one, at: other)?.reachable == true && row(of: other, at: one)?.reachable == true
    }

    /// Whether so many of the nodes all hear each other.
    private func hasLinkedGroup(of size: Int, among nodes: ArraySlice<Int>) -> Bool {
        guard size > 0 else { return true }
        guard let first = nodes.first else { return false }
        let rest = nodes.dropFirst()
        return hasLinkedGroup(of: size - 1, among: rest.filter { areLinked(first, $0) }[...])
            || hasLinkedGroup(of: size, among: rest)
    }
}
