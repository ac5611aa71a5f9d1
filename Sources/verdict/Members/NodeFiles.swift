import HTTP
import Providers
import Raft
import Server
import TLS

/// A JSON5 file whose values can be replaced without losing its comments.
struct SettingsText {
    private var source: ConfigurationFile
    private let isSecret: Bool

    init(_ path: String, isSecret: Bool = false) throws(CommandFailure) {
        self.isSecret = isSecret
        do { source = try ConfigurationFile(reading: path, isSecret: isSecret) } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    /// The bytes of a setting such as `evidence.node_keys`.
    private func range(of setting: String) throws(CommandFailure) -> Range<Int>? {
        let names = setting.split(separator: ".").map(String.init)
        do { return try JSONParser.range(of: names, in: source.bytes) } catch {
            throw CommandFailure(.usage, "\(source.path):\(error.line): \(error.problem)")
        }
    }

    /// Does nothing if the file lacks the setting.
    mutating func set(_ setting: String, to value: String) throws(CommandFailure) {
        if let range = try range(of: setting) {
            source.bytes.replaceSubrange(range, with: value.utf8)
        }
    }

    /// Gives a node a new evidence key unless it has one or the file has no such section.
    mutating func addEvidenceKey(for node: Int) throws(CommandFailure) {
        guard let keys = try range(of: "evidence.node_keys"),
            try range(of: "evidence.node_keys.\(node)") == nil
        else { return }
        let line = "\n      \"\(node)\": [\"\(randomHex(bytes: 32))\"],"
        source.bytes.insert(contentsOf: line.utf8, at: keys.lowerBound + 1)
    }

    func file(at path: String) -> NewFile {
        NewFile(path: path, text: String(decoding: source.bytes, as: UTF8.self), isSecret: isSecret)
    }
}

/// The nodes' files beside a cluster file, as `verdict init` or `verdict local init` lays them out.
struct NodeFiles {
    let local: LocalCluster
    let isLocal: Bool

    init(besides path: String, _ file: ClusterFile) {
        let local = LocalCluster(
            directory: path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        )
        self.local = local
        isLocal = file.nodes.contains { ClusterFile.access(local.configuration(of: $0.node)) }
    }

    func configuration(of node: Int) -> String {
        isLocal ? local.configuration(of: node) : "\(local.directory)/node-\(node)/verdict.json5"
    }

    func data(of node: Int) -> String { isLocal ? "node-\(node)" : "node-\(node)/data" }

    /// A node as its own configuration describes it; `nil` if it has none here.
    func member(_ node: Int) throws(CommandFailure) -> MemberList.Member? {
        guard ClusterFile.access(configuration(of: node)) else { return nil }
        return try settings(of: node).peers.first { $0.node.number == node }.map {
            MemberList.Member(
                node: node,
                region: $0.region,
                peer: "\($0.address)",
                http: "\($0.http)",
                public: $0.publicOrigin?.text
            )
        }
    }

    private func settings(of node: Int) throws(CommandFailure) -> NodeConfiguration {
        do { return try NodeConfiguration.load(configuration(of: node)) } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    /// The value of `peers`.
    static func seeds(_ members: [MemberList.Member]) -> String {
        let lines = members.map {
            "    { node: \($0.node), region: \($0.region.debugDescription), "
                + "peer: \($0.peer.debugDescription), http: \($0.http.debugDescription)"
                + ($0.public.map { ", public: \($0.debugDescription)" } ?? "") + " },\n"
        }
        return "[\n\(lines.joined())  ]"
    }

    /// Writes a new node's files from those of an existing node; the configuration comes last.
    func create(_ new: MemberList.Member, joining list: MemberList) throws(CommandFailure) {
        let candidates = list.members.map(\.node) + list.removed.reversed()
        guard let model = candidates.first(where: { ClusterFile.access(configuration(of: $0)) }),
            let http = SocketAddress(new.http), let peer = SocketAddress(new.peer)
        else {
            throw CommandFailure(
                .usage,
                "\(local.directory) has no node's files to copy; set the node up yourself, then give --peer and --http"
            )
        }
        let settings = try settings(of: model)
        var authority = try ClusterAuthority(loadingFrom: local.directory)
        authority.cluster = settings.cluster
        let own = isLocal ? local.directory : "\(local.directory)/node-\(new.node)"
        let stem = isLocal ? "node-\(new.node)" : "node"
        var files = try authority.issue(
            node: new.node,
            hosts: isLocal ? [http.host, "localhost"] : [http.host],
            days: isLocal ? ClusterAuthority.days : ClusterAuthority.nodeDays
        ).files(at: "\(own)/\(stem)")

        func listening(_ address: SocketAddress) -> String {
            address.isNumeric ? "\(address)" : "0.0.0.0:\(address.port)"
        }
        var texts = [
            "region": new.region, "http": listening(http), "peer": listening(peer),
            "public": new.public ?? "\(settings.scheme)://\(http)",
        ]
        for section in ["tls", "peer_tls"] {
            texts["\(section).certificate"] = "\(stem).pem"
            texts["\(section).key"] = "\(stem).key"
        }
        var secrets = try SettingsText(settings.secretsFile, isSecret: true)
        if isLocal {
            texts["data"] = data(of: new.node)
        } else {
            (texts["secrets"], texts["peer_tls.ca"]) = ("secrets.json5", "ca.pem")
            // Another node's keys would let this one sign in its name.
            try secrets.set("evidence.node_keys", to: "{\n    }")
            files.append(NewFile(path: "\(own)/ca.pem", text: authority.identity.certificate.pem))
            let modelDirectory = "\(local.directory)/node-\(model)/"
            for path in Set(settings.webhooks.compactMap(\.authority))
            where path.hasPrefix(modelDirectory) {
                let copy = "\(own)/\(path.trimmingPrefix(modelDirectory))"
                files.append(try SettingsText(path).file(at: copy))
            }
        }
        try secrets.addEvidenceKey(for: new.node)
        files.append(secrets.file(at: isLocal ? settings.secretsFile : "\(own)/secrets.json5"))

        var text = try SettingsText(configuration(of: model))
        for (setting, value) in texts { try text.set(setting, to: value.debugDescription) }
        try text.set("node", to: "\(new.node)")
        try text.set("peers", to: NodeFiles.seeds(list.members + [new]))
        var file = text.file(at: configuration(of: new.node))
        file.text.replace("// Node \(model) of", with: "// Node \(new.node) of", maxReplacements: 1)
        try (files + [file]).replace()
    }
}
