import Client
import Findings

/// The cluster at a glance.
package enum StatusCommand {
    package static let command = Command(
        name: "status",
        summary: "show the state of the cluster",
        example: "--cluster prod/cluster.json",
        details: """
            Queries every node. Each row is the node's own report, except "reachable" and "rtt", which are the
            leader's. "disk" is good, slow (a sync takes 200 ms or more), stalled (a write is not completing),
            reserve (no space for new attempts) or full. A learner does not vote. The findings follow the table,
            worst first; docs/reference/findings.md explains their codes. They do not change the exit status.
            The last line names the cluster, and says whether all is well.
            Exits 0 if there is a leader, 1 if there is none or the token is refused, 3 if no node responds.

            With --can-stop, it exits 0 only if the other voters are a majority that has caught up and whose
            links are up. Otherwise it says why, and exits 1.
            """,
        options: [
            .cluster, .json,
            .init(name: "--timeout", value: "SECONDS", help: "timeout per node (default 1)"),
            .init(
                name: "--can-stop",
                value: "N",
                help: "only say whether node N can be stopped now"
            ),
        ]
    ) { arguments throws(CommandFailure) in
        let file = try ClusterFile.load(arguments)
        _ = try file.tokens.read
        let timeout = Duration.seconds(try arguments.integer("--timeout", 1...600) ?? 1)
        let stopping = try arguments.integer("--can-stop", 1...65_535)
        let summary = ClusterSummary(
            asking: file,
            within: timeout,
            timeoutAdvice: "; raise --timeout for a distant node",
            withServices: stopping == nil || arguments.has("--json")
        )
        let refresh =
            "; update the cluster file with \(arguments.suggestedCommand("member", "list"))"
        do throws(CommandFailure) {
            if let stopping { _ = try file.node(stopping) }
        } catch {
            guard let stopping, summary.members?.contains(stopping) == true else { throw error }
            throw CommandFailure(
                .usage,
                "the cluster file is outdated: it lacks node \(stopping)" + refresh
            )
        }
        if arguments.has("--json") {
            Terminal.print(try JSON.text(summary))
        } else if stopping == nil {
            Terminal.print(summary.table)
            let local = NodeFiles(besides: arguments.clusterPath, file).local
            if let trouble = local.relayTrouble(of: file) { Terminal.print("note: \(trouble)") }
            Terminal.print("\n" + summary.conclusion(file: arguments.clusterPath))
        }
        guard let stopping else { return summary.status }
        if case let reasons = summary.reasonsNotToStop(stopping), !reasons.isEmpty {
            throw CommandFailure(
                .no,
                "do not stop node \(stopping) now: " + reasons.joined(separator: "; ")
                    + (summary.members == nil ? "" : refresh)
            )
        }
        if !arguments.has("--json") { Terminal.print("node \(stopping) can be stopped") }
        return .done
    }
}
