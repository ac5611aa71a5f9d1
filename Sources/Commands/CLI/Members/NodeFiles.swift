package import Client
import Configuration
import ConfigurationIO
import HTTP
import Providers
import Raft
import TLS
import Text

/// A JSON5 file whose values can be replaced without losing its comments.
package struct SettingsText {
    private var source: ConfigurationFile
    private let isSecret: Bool

    package init(_ path: String, isSecret: Bool = false) throws(CommandFailure) {
        self.isSecret = isSecret
        do { source = try ConfigurationFile(readingText: path, isSecret: isSecret) } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    /// The bytes of a setting such as `evidence.node_keys`.
    private func range(of setting: String, wholeField: Bool = false) throws(CommandFailure)
        -> Range<Int>?
    {
        let names = setting.split(separator: ".").map(String.init)
        do {
            return try JSONParser.range(of: names, in: source.bytes, wholeField: wholeField)
        } catch {
            throw CommandFailure(.usage, "\(source.path):\(error.line): \(error.problem)")
        }
    }

    /// Does nothing if the file lacks the setting.
    package mutating func set(_ setting: String, to value: String) throws(CommandFailure) {
        if let range = try range(of: setting) {
            source.bytes.replaceSubrange(range, with: value.utf8)
        }
    }

    /// Does nothing if the file lacks the setting.
    package mutating func remove(_ setting: String) throws(CommandFailure) {
        if let range = try range(of: setting, wholeField: true) {
            source.bytes.removeSubrange(range)
        }
    }

    /// Adds top-level settings, each of which must end with a comma.
    package mutating func add(_ lines: String) throws(CommandFailure) {
        guard let document = try range(of: "") else { return }
        source.bytes.insert(contentsOf: "\n\(lines)\n".utf8, at: document.lowerBound + 1)
    }

    /// Gives a node a new evidence key unless it has one or the file has no such section.
    package mutating func addEvidenceKey(for node: Int) throws(CommandFailure) {
        guard let keys = try range(of: "evidence.node_keys"),
            try range(of: "evidence.node_keys.\(node)") == nil
        else { return }
        let line = "\n      \"\(node)\": [\"\(randomHex(bytes: 32))\"],"
        source.bytes.insert(contentsOf: line.utf8, at: keys.lowerBound + 1)
    }

    package func file(at path: String) -> NewFile {
        NewFile(path: path, text: String(bounded: source.bytes), isSecret: isSecret)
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

    func settings(of node: Int) throws(CommandFailure) -> NodeConfiguration {
        do { return try NodeConfiguration.load(configuration(of: node)) } catch {
            throw CommandFailure(.usage, "\(error)")
        }
    }

    /// The value of `peers`.
    static func seeds(_ members: [MemberList.Member], replacing old: String) -> String {
        // A file that spells out the default keeps it.
        let none = old.contains("public: false") ? ", public: false" : ""
        let lines = members.map {
            "    { node: \($0.node), region: \($0.region.debugDescription), "
                + "peer: \($0.peer.debugDescription), http: \($0.http.debugDescription)"
                + ($0.public.map { ", public: \($0.debugDescription)" } ?? none) + " },\n"
        }
        return "[\n\(lines.joined())  ]"
    }

    /// Writes a new node's files from those of an existing node; the configuration comes last.
    func create(_ new: MemberList.Member, joining list: MemberList) throws(CommandFailure) {
        let all = list.members.map(\.node) + list.removed.reversed()
        // A tie-breaker's files lack the carriers.
        let candidates = all.filter { (try? self.settings(of: $0))?.prefersToLead != false } + all
        guard let model = candidates.first(where: { ClusterFile.access(configuration(of: $0)) }),
            let http = SocketAddress(new.http), let peer = SocketAddress(new.peer)
        else {
            throw CommandFailure(
                .usage,
                "\(local.directory) has no node's files to copy; set the node up yourself, then give --peer and --http"
            )
        }
        let settings = try settings(of: model)
        // Without a file that does not load, a shared origin could pass for the model's own.
        let others = list.members.map(\.node).filter {
            $0 != model && ClusterFile.access(configuration(of: $0))
        }
        let shared = SharedSettings(
            model: settings,
            others: try others.map(self.settings(of:))
        )
        let origin = new.public ?? "\(settings.scheme)://\(http)"
        let hosts = [http.host] + [SharedSettings.host(of: origin)].compactMap(\.self)
        var authority = try ClusterAuthority(loadingFrom: local.directory)
        authority.cluster = settings.cluster
        let own = isLocal ? local.directory : "\(local.directory)/node-\(new.node)"
        let stem = isLocal ? "node-\(new.node)" : "node"
        var files = try authority.issue(
            node: new.node,
            hosts: hosts + (isLocal ? ["localhost"] : []) + shared.hosts,
            days: isLocal ? ClusterAuthority.days : ClusterAuthority.nodeDays
        ).files(at: "\(own)/\(stem)")

        var texts = [
            "region": new.region,
            "http": SharedSettings.listening(at: http, like: settings.http),
            "peer": SharedSettings.listening(at: peer, like: settings.peerListen),
        ]
        var replaced = [
            "peer_tls.": settings.tls.peer?.keyPair,
            "peer_tls.client_": settings.tls.peer?.clientKeyPair,
        ]
        if shared.sharesHTTPSCertificate(with: hosts) {
            Terminal.error(
                "Node \(new.node) keeps node \(model)'s tls.certificate; check that it is valid for \(http.host)."
            )
        } else {
            replaced["tls."] = settings.tls.http
        }
        for prefix in replaced.keys {
            (texts["\(prefix)certificate"], texts["\(prefix)key"]) = ("\(stem).pem", "\(stem).key")
        }
        var secrets = try SettingsText(settings.secretsFile, isSecret: true)
        if isLocal {
            texts["data"] = data(of: new.node)
        } else {
            (texts["secrets"], texts["peer_tls.ca"]) = ("secrets.json5", "ca.pem")
            // Another node's keys would let this one sign in its name.
            try secrets.set("evidence.node_keys", to: "{\n    }")
            files.append(try trusted(by: settings, and: authority, at: "\(own)/ca.pem"))
            var needed = settings.pemFiles
            for path in replaced.values.compactMap(\.self).flatMap({ [$0.certificate, $0.key] }) {
                // Once only: a webhook may name the same file.
                if let at = needed.firstIndex(of: path) { needed.remove(at: at) }
            }
            files += try copies(of: needed, from: model, to: own).filter { copy in
                !files.contains { $0.path == copy.path }
            }
        }
        try secrets.addEvidenceKey(for: new.node)
        files.append(secrets.file(at: isLocal ? settings.secretsFile : "\(own)/secrets.json5"))

        var text = try SettingsText(configuration(of: model))
        for (setting, value) in texts { try text.set(setting, to: value.debugDescription) }
        let origins = shared.origins(with: origin).map(\.debugDescription)
        try text.set(
            "public",
            to: origins.count == 1 ? origins[0] : "[\(origins.joined(separator: ", "))]"
        )
        try text.set("node", to: "\(new.node)")
        let old = text.file(at: configuration(of: model)).text
        try text.set("peers", to: NodeFiles.seeds(list.members + [new], replacing: old))
        var file = text.file(at: configuration(of: new.node))
        file.text.replace("// Node \(model) of", with: "// Node \(new.node) of", maxReplacements: 1)
        do {
            _ = try NodeConfiguration(reading: .init(path: file.path, bytes: Array(file.text.utf8)))
        } catch {
            throw CommandFailure(.no, "nothing was written; the new node would not start: \(error)")
        }
        try (files + [file]).replace()
    }

    /// All CAs that the model trusts; there are two while one replaces the other.
    private func trusted(by model: NodeConfiguration, and own: ClusterAuthority, at path: String)
        throws(CommandFailure) -> NewFile
    {
        let pem = own.identity.certificate.pem
        guard let source = model.tls.peer?.authority, ClusterFile.access(source) else {
            return NewFile(path: path, text: pem)
        }
        var file = try SettingsText(source).file(at: path)
        if !file.text.contains(pem) { file.text += "\n" + pem }
        return file
    }

    /// Copies of those certificates and keys that lie in the model's directory.
    private func copies(of paths: [String], from model: Int, to directory: String)
        throws(CommandFailure) -> [NewFile]
    {
        let source = "\(local.directory)/node-\(model)/"
        let inside = Set(paths).filter { $0.hasPrefix(source) && ClusterFile.access($0) }
        return try inside.sorted().map { path throws(CommandFailure) in
            var file = try SettingsText(path).file(
                at: "\(directory)/\(path.trimmingPrefix(source))"
            )
            file.isSecret = file.text.contains("PRIVATE KEY")
            return file
        }
    }
}
