import Findings
import Client
import Configuration
import FoundationEssentials

/// What a local cluster prints once it is up: its addresses, and commands that work when pasted.
struct Welcome {
    private let cluster: LocalCluster
    private let file: ClusterFile
    private let verdict: String
    /// The names of the cluster's flows; `--settings` may have replaced the samples that the commands use.
    private let flows: [String]

    /// `command` is how the user runs this program.
    init(_ cluster: LocalCluster, command: String) throws(CommandFailure) {
        (self.cluster, file, verdict) = (cluster, try cluster.load(), short(command))
        flows = (try? cluster.flows(of: file).map(\.name)) ?? []
    }

    private var isDefault: Bool { ClusterFile.isImplied(short(cluster.clusterFile)) }
    private var clusterOption: String {
        isDefault ? "" : " --cluster \(short(cluster.clusterFile))"
    }
    private var directoryOption: String { isDefault ? "" : " --dir \(short(cluster.directory))" }

    func print() {
        let rows = file.nodes.map { node in
            [
                "\(node.node)", node.region, node.http, node.peer,
                cluster.process(of: node).map { "\($0)" } ?? "-",
            ]
        }
        let call =
            file.phone == nil || !flows.contains("transfer")
            ? "" : "  \(verdict) call --dial --flow transfer\(clusterOption)\n"
        let cut = file.relays == nil ? "" : "  \(verdict) local cut leader\(directoryOption)\n"
        Terminal.print(
            """
            \(Terminal.table(["node", "region", "http", "peer", "pid"], rows, right: [0, 4]))
            \(flows.contains("login") ? requests : ownFlows)

            The console: \(file.nodes[0].http)/console/
            Sign in with the token that this prints:
              \(verdict) local token read\(directoryOption)

            More:
            \(call)\(cut)  \(verdict) status\(clusterOption)
              \(verdict) --help
            """
        )
        if file.checker != nil, flows.contains("pin") { Terminal.print("\n" + checkerAdvice) }
        let summary = ClusterSummary(asking: file, within: .seconds(1))
        for note in summary.findings(with: [.upgradeUnfinished, .configurationDiffers]) {
            Terminal.print("\nNote: \(note.line)")
        }
    }

    private var ownFlows: String {
        "The flows are \(flows.joined(separator: ", ")). The tokens are in \(short(cluster.clusterFile))."
    }

    private var requests: String {
        let trust = file.ca.map { " --cacert " + short("\(cluster.directory)/\($0)") } ?? ""
        let curl = #"curl -w '\n'\#(trust) -H "$auth""#
        let (first, second) = (file.nodes[0], file.nodes[1 % file.nodes.count])
        let path = APIPath.attempt("va_1")
        return """
            A first request opens an attempt at node \(first.node):
              auth="Authorization: Bearer $(\(verdict) local token ingest\(directoryOption))"
              \(curl) -X PUT \(first.http)\(path) \\
                -d '{"flow":"login","challenge":{"digits":"482913"}}'
            A callback with the caller's digits decides it at node \(second.node):
              \(curl) \(second.http)\(path)/callbacks \\
                -d '{"call":"CA1","event":"digits","sequence":1,"digits":"482913"}'
            """
    }

    private var checkerAdvice: String {
        let call =
            "\(verdict) call --flow pin --subject ann --keys '1111#,4829#'\(clusterOption)"
        // A clone and the packages have the example; a bare binary does not.
        let example = ["cluster", "/usr/share/doc/verdict", "/usr/local/share/doc/verdict"]
            .map { "\($0)/examples/checker.py" }
            .first { FileManager.default.fileExists(atPath: $0) }
        guard let example else {
            return """
                A PIN needs your checker, with the address and secret under "checker" in \(short(cluster.clusterFile)).
                Verdict's sources and packages have an example. Once it runs:
                  \(call)
                """
        }
        return """
            A PIN, with the example checker (pip install pyotp standardwebhooks):
              echo 4829 | \(example) enrol ann --cluster \(short(cluster.clusterFile))
              \(example) serve --cluster \(short(cluster.clusterFile)) &
              \(call)
            """
    }
}

/// A path as one word of a command, relative if it is below the current directory.
private func short(_ path: String) -> String {
    let relative = path.trimmingPrefix(currentDirectory() + "/")
    // Without a slash, a shell would search the PATH for a program.
    let needsDot = relative.count < path.count && !relative.contains("/")
    return ((needsDot ? "./" : "") + relative).shellQuoted
}
