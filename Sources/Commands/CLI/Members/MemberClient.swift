import Client
import Configuration
import ConfigurationIO
import Glibc
import HTTP

extension MemberList {
    subscript(node: Int) -> Member? { members.first { $0.node == node } }
    var nextNumber: Int { ((members.map(\.node) + removed).max() ?? 0) + 1 }

    var table: String {
        let rows = members.map {
            [
                "\($0.node)", $0.region, $0.node == leader ? "leader" : $0.role ?? "?", $0.peer,
                $0.http, $0.condition ?? "unreachable", $0.applied_index.shown,
            ]
        }
        var text = Terminal.table(
            ["node", "region", "role", "peer", "http", "condition", "applied"],
            rows,
            right: [0, 6]
        )
        if leader == nil { text += "no leader, so this list may be outdated\n" }
        if let changing { text += "a change of node \(changing) is in progress\n" }
        if !removed.isEmpty {
            text += "removed: \(removed.map(String.init).joined(separator: ", "))\n"
        }
        return text
    }
}

/// Finds the leader, sends it membership changes, and keeps the cluster file current.
final class MemberClient {
    /// A change that the leader has refused.
    struct Refusal: Error {
        /// The last part of the problem's type, such as `not-caught-up`.
        var kind: String
        var detail: String
        var failure: CommandFailure { CommandFailure(.no, detail) }
    }

    let path: String
    let file: ClusterFile
    let timeout: Duration
    /// The nodes to ask, the latest leader first; includes members that the file lacks.
    private var nodes: [ClusterFile.Node]
    private var outdatedFiles: Set<String> = []

    init(path: String, file: ClusterFile, timeout: Duration = .seconds(12)) {
        (self.path, self.file, self.timeout) = (path, file, timeout)
        nodes = file.nodes
    }

    convenience init(_ arguments: Arguments) throws(CommandFailure) {
        let client = try ClusterClient(arguments.without("--node"))
        self.init(
            path: arguments.value("--cluster") ?? ClusterFile.defaultPath,
            file: client.file,
            timeout: client.timeout
        )
    }

    var files: NodeFiles { NodeFiles(besides: path, file) }

    /// The leader's list, or else the newest that another node has.
    func list() throws(CommandFailure) -> MemberList {
        _ = try file.tokens.read
        var newest: MemberList?
        var failures: [String] = []
        var status = ExitStatus.unreachable
        var asked: Set<Int> = []
        while let node = nodes.first(where: { !asked.contains($0.node) }) {
            asked.insert(node.node)
            do throws(CommandFailure) {
                let list = try self.list(at: node)
                nodes += list.members.filter { new in !nodes.contains { $0.node == new.node } }
                    .map(entry)
                nodes.sort { $0.node == list.leader && $1.node != list.leader }
                if list.leader == node.node { return list }
                if list.index >= newest?.index ?? 0 { newest = list }
            } catch {
                failures.append(error.message)
                if error.status == .no { status = .no }
            }
        }
        newest?.leader = nil
        if let newest { return newest }
        throw CommandFailure(status, failures.joined(separator: "\n         "))
    }

    private func list(at node: ClusterFile.Node) throws(CommandFailure) -> MemberList {
        let reply = try ClusterClient(file: file, nodes: [node], timeout: min(timeout, .seconds(3)))
            .send(.members)
        if let list = reply.value { return list }
        throw CommandFailure(.no, "node \(node.node): \(reply.response.problemText)")
    }

    /// Sends a change of `node` to the leader, and repeats it through elections; changes are idempotent.
    func change(_ node: Int, by endpoint: Endpoint<MemberList>)
        throws(CommandFailure) -> Result<MemberList, Refusal>
    {
        _ = try file.tokens.operate
        try file.requireDirectLinks()
        var deadline = ContinuousClock.now + timeout
        var failure = CommandFailure(.no, "the cluster has no leader; see verdict status")
        while true {
            let list = try list()
            let isRemovalAtLeader = endpoint.method == .delete && list.leader != nil
            // A node that is being removed may drain for longer than the timeout.
            if isRemovalAtLeader, list.changing == node { deadline = .now + timeout }
            guard ContinuousClock.now < deadline else {
                // The drain can end just as the request times out: `verdict init` makes both 12 s.
                guard isRemovalAtLeader, list.removed.contains(node) else { throw failure }
                return .success(list)
            }
            if let leader = nodes.first(where: { $0.node == list.leader }) {
                do throws(CommandFailure) {
                    let reply = try ClusterClient(file: file, nodes: [leader], timeout: timeout)
                        .send(endpoint)
                    if let list = reply.value {
                        return .success(list)
                    }
                    let problem = reply.response.problem
                    let kind = String(problem?.type?.split(separator: ":").last ?? "")
                    let isExplained = [404, 409].contains(reply.status)
                    let detail = isExplained ? problem?.detail : nil
                    let refusal = Refusal(
                        kind: kind,
                        detail: detail ?? reply.response.problemText
                    )
                    guard kind == "not-leader" else { return .failure(refusal) }
                } catch {
                    failure = CommandFailure(
                        error.status,
                        "\(error.message); the change may still take effect, so repeat this command"
                    )
                }
            }
            usleep(100_000)
        }
    }

    // MARK: Files

    func origin(of http: String) -> String {
        let text = "\(file.nodes[0].origin?.isSecure == true ? "https" : "http")://\(http)"
        return WebOrigin(text)?.description ?? text
    }

    func entry(_ member: MemberList.Member) -> ClusterFile.Node {
        ClusterFile.Node(
            node: member.node,
            region: member.region,
            http: origin(of: member.http),
            public: member.public ?? origin(of: member.http),
            peer: member.peer,
            pid: nil,
            data: files.data(of: member.node)
        )
    }

    /// Changes the cluster file, if `change` makes a difference.
    func edit(_ change: (inout ClusterFile) -> Void) throws(CommandFailure) {
        func rewrite() throws(CommandFailure) {
            var file = try ClusterFile.load(path)
            let before = try file.text()
            change(&file)
            let after = try file.text()
            if after != before { try saveEdit(after, to: path) }
        }
        if files.isLocal { try files.local.locked(rewrite) } else { try rewrite() }
    }

    /// Only warns of a failure, once for each file, because the cluster has changed either way.
    private func update(_ name: String, by body: () throws(CommandFailure) -> Void) {
        do { try body() } catch {
            guard outdatedFiles.insert(name).inserted else { return }
            Terminal.error("warning: \(name) is outdated: \(error.message)")
        }
    }

    private func updateClusterFile(_ change: (inout ClusterFile) -> Void) {
        update("the cluster file") { () throws(CommandFailure) in try edit(change) }
    }

    /// Notes in the cluster file that a node has joined, or never will.
    func endJoining(of node: Int) {
        updateClusterFile { if $0.joining?.node == node { $0.joining = nil } }
    }

    /// Writes a committed list to the cluster file.
    ///
    /// An entry keeps its addresses unless the node has moved, because they may be those of a tunnel or a proxy.
    func record(_ list: MemberList, moved: Int? = nil) {
        guard list.index > 0 else { return }
        updateClusterFile { file in
            file.nodes = list.members.map { member in
                var new = entry(member)
                guard let old = file.allNodes.first(where: { $0.node == member.node }) else {
                    return new
                }
                guard member.node == moved || !["", member.peer].contains(old.peer) else {
                    return old
                }
                (new.pid, new.data) = (old.pid, old.data)
                return new
            }
        }
    }

    /// Rewrites `peers` in a local cluster's configurations, and in any that lists a single node.
    ///
    /// A node that has not seen a change would refuse to start with another list, so its file is left alone.
    func updateSeeds(_ list: MemberList) {
        guard list.index > 0 else { return }
        let deadline = ContinuousClock.now + .seconds(3)
        for member in list.members where member.reachable == true {
            let path = files.configuration(of: member.node)
            guard ClusterFile.access(path) else { continue }
            func hasSeenChange() -> Bool {
                let own = try? self.list(at: entry(member))
                return own.map { $0.index > 0 && $0.changing == nil } ?? false
            }
            update("peers in node \(member.node)'s configuration") { () throws(CommandFailure) in
                let peers = try files.settings(of: member.node).peers
                guard files.isLocal || peers.count == 1 && list.members.count > 1 else { return }
                while !hasSeenChange(), ContinuousClock.now < deadline { usleep(20_000) }
                guard hasSeenChange() else { return }
                var text = try SettingsText(path)
                try text.set(
                    "peers",
                    to: NodeFiles.seeds(list.members, replacing: text.file(at: path).text)
                )
                try saveEdit(text.file(at: path).text, to: path)
                if !files.isLocal {
                    Terminal.error(
                        "Updated peers in \(path); copy it to node \(member.node)'s host."
                    )
                }
            }
        }
    }
}
