package import Client
import Configuration
import ConfigurationIO
import Digest
import Glibc
package import Reactor
import TLS

/// The files of a cluster on this machine, all under one directory.
///
/// `cluster.json` is written last and stands for the whole: without it there is no cluster.
package struct LocalCluster {
    /// Absolute.
    package let directory: String

    var clusterFile: String { "\(directory)/cluster.json" }
    package var secretsFile: String { "\(directory)/secrets.json5" }
    package func configuration(of node: Int) -> String { "\(directory)/node-\(node).json5" }
    /// The path of a node's certificate and key, without `.pem` or `.key`.
    package func keyPairStem(of node: Int) -> String { "\(directory)/node-\(node)" }
    func data(of node: Int) -> String { "\(directory)/node-\(node)" }
    package func log(of node: Int) -> String { "\(data(of: node))/log" }

    package static let maxNodes = 9
    /// Peers listen this far above HTTP.
    package static let peerPortOffset = 1000
    static let regions = [
        "us-east", "eu-west", "ap-south", "us-west", "eu-north", "ap-east", "sa-east", "af-south",
        "me-central",
    ]

    package init(_ arguments: Arguments) throws(CommandFailure) {
        directory = try arguments.path("--dir") ?? "\(currentDirectory())/.verdict"
    }

    /// The cluster of a directory, given as an absolute path.
    package init(directory: String) { self.directory = directory }

    package func load() throws(CommandFailure) -> ClusterFile {
        guard ClusterFile.access(clusterFile) else {
            throw CommandFailure(
                .no,
                "there is no cluster in \(directory); run this where you started yours, "
                    + "or start one with verdict local up"
            )
        }
        return try ClusterFile.load(clusterFile)
    }

    /// Writes all files, with secrets drawn at random; the nodes always use TLS among themselves.
    ///
    /// The nodes dial through `verdict phone` on the base port, which no node has. With a checker,
    /// the flow `pin` asks one on the port below the first peer's. With a backend, calls may be
    /// redirected to its port on loopback.
    func create(_ layout: LocalLayout, _ overlays: Overlays) throws(CommandFailure) {
        let basePort = try layout.chooseBasePort()
        let (hasChecker, backendPort) = (layout.hasChecker, layout.backendPort)
        let (secrets, trial) = (NewSecrets(), PlatformCredentials.trial())
        let phone = TrialCarrier(port: basePort)
        let checker = hasChecker ? TrialChecker(port: basePort + Self.peerPortOffset) : nil
        let name = "local-\(randomHex(bytes: 4))"
        let authority = try ClusterAuthority(creatingFor: name)
        let (nodes, relays) = (layout.nodes(basePort: basePort), layout.relays(basePort: basePort))
        let backend = backendPort.map { "http://\(loopback($0))/" }
        let pin = TrialChecker.flow(agentURL: backend.map { "\($0)ivr/agent" })
        let mark = #"decimal_mark: ".", // amounts are written as 12.50, not 12,50"#
        let pressesOne =
            #"on_machine: "continue", // a mailbox can press 1; for real calls use drawn_digits: 3"#
        let fraudLock = backend == nil ? "" : "\n      fraud_lock_seconds: 86400,"
        let flows = """
              flows: {
                login: { kind: "code", digits: 6, tries: 3 },
                app: { kind: "confirm" },
                otp: {
                  kind: "speak",
                  \(pressesOne)
                },\(hasChecker ? "\n    " + pin : "")
                payment: {
                  kind: "approve",\(fraudLock)
                  prompt: "\(SamplePrompts.request)",
                  entry_prompt: "\(SamplePrompts.approveKeys)",
                  \(pressesOne)
                  \(mark)
                  \(SamplePrompts.variables)
                  languages: {
                    "de-DE": {
                      prompt: "\(SamplePrompts.germanRequest)",
                      entry_prompt: "Drücken Sie {approve_key}, um zuzustimmen, oder {fraud_key}, um Betrug zu melden.",
                      approved_prompt: "Danke. Die Zahlung ist freigegeben.",
                      fraud_prompt: "Danke. Die Zahlung ist gestoppt.",
                      late_fraud_prompt: "Danke für Ihre Meldung. Die Zahlung war schon freigegeben. Bitte rufen Sie uns an.",
                      hold_prompt: "Bitte warten Sie einen Moment.",
                      other_call_prompt: "Dieser Anruf konnte nicht bestätigt werden.",
                      error_prompt: "Bitte versuchen Sie es später noch einmal.",
                    },
                  },
                },
                transfer: {
                  kind: "code", full_prompt: true, fraud_key: "9",\(fraudLock)
                  prompt: "\(SamplePrompts.request)",
                  entry_prompt: "\(SamplePrompts.transferKeys)",
                  \(mark)
                  \(SamplePrompts.variables)
                  languages: {
                    "de-DE": {
                      prompt: "\(SamplePrompts.germanRequest)",
                      entry_prompt: "Geben Sie zur Freigabe den Code von Ihrem Bildschirm ein. Falls die Zahlung aber nicht von Ihnen ist, drücken Sie die {fraud_key} und die Rautetaste.",
                    },
                  },
                },
              },
            """
        let client = backend.map { _ in
            #"  clients: { backend: { tokens: ["\#(randomHex(bytes: 16))"], scopes: ["open", "dial", "read"], flows: ["transfer", "pin"] } },"#
        }
        let sampleSecrets = secrets.document(
            nodes: nodes.map(\.node),
            providers: trial.settings,
            lines: [phone.secrets, checker?.secrets, client].compactMap(\.self)
        )
        let secretsText = overlays.secrets?.merged(into: sampleSecrets) ?? sampleSecrets
        let newSecrets = NewFile(path: secretsFile, text: secretsText, isSecret: true)
        let settings = [flows, checker?.settings, phone.settings].compactMap(\.self).joined(
            separator: "\n\n"
        )
        let configurations = nodes.map { node in
            let sample = Self.sampleConfiguration(
                node,
                of: relays?.peers(nodes, seenBy: node.node) ?? nodes,
                cluster: name,
                settings: settings,
                target: backend
            )
            let text = overlays.settings?.merged(into: sample) ?? sample
            return NewFile(path: configuration(of: node.node), text: text)
        }
        try overlays.check(configuration: configurations[0], secrets: newSecrets)

        try makeDirectory(directory)
        // First, and never over another CA: the directory may belong to a real cluster.
        try authority.files(in: directory).create()
        try ([newSecrets] + configurations).replace()
        for node in nodes {
            try certify(node.node, by: authority)
            try makeDirectory(data(of: node.node))
        }
        var file = ClusterFile(
            nodes: nodes,
            tokens: secrets.tokens,
            // The nodes would refuse the sample's signatures.
            providers: overlays.secrets?.has("providers") == true ? nil : trial.credentials,
            ca: layout.servesHTTPS ? "ca.pem" : nil
        )
        (file.phone, file.checker, file.relays) = (phone, checker, relays)
        try save(file)
    }

    package func certify(_ node: Int, by authority: ClusterAuthority) throws(CommandFailure) {
        let hosts = ["127.0.0.1", "localhost"]
        try authority.issue(node: node, hosts: hosts, days: ClusterAuthority.days).files(
            at: keyPairStem(of: node)
        ).replace()
    }

    /// Issues the certificates that a copied or renamed cluster lacks; scripts from before TLS know nothing of them.
    func completeCertificates(of file: ClusterFile) throws(CommandFailure) {
        for node in file.nodes.map(\.node) {
            let path = "\(keyPairStem(of: node)).pem"
            guard let settings = try? NodeConfiguration.load(configuration(of: node)),
                settings.tls.peer?.keyPair.certificate == path
            else { continue }
            let names = settings.tls.names(of: settings.node, in: settings.cluster)
            let chain = (try? PEMFiles.certificates(path)) ?? []
            if chain.contains(where: { $0.mismatch(with: names) == nil }) { continue }
            if !ClusterFile.access("\(directory)/ca.pem") {
                try ClusterAuthority(creatingFor: settings.cluster).files(in: directory).create()
            }
            var authority = try ClusterAuthority(loadingFrom: directory)
            authority.cluster = settings.cluster
            try certify(node, by: authority)
        }
    }

    func save(_ file: ClusterFile) throws(CommandFailure) {
        try saveEdit(try file.text(), to: clusterFile)
    }

    /// Does something while no other command of this directory changes its files.
    func locked(_ body: () throws(CommandFailure) -> Void) throws(CommandFailure) {
        let path = "\(directory)/lock"
        let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw .system("\(path): cannot be opened")
        }
        defer { close(descriptor) }
        while flock(descriptor, LOCK_EX) != 0 {
            guard errno == EINTR else {
                throw .system("\(path): cannot be locked")
            }
        }
        try body()
    }

    /// The node's process, if it runs; a number that another program has got since is not it.
    package func process(of node: ClusterFile.Node) -> Int32? {
        guard let pid = node.pid, pid > 1 else { return nil }
        let words = commandLine(of: pid)
        let expected = ["serve", "--config", configuration(of: node.node)]
        return words.dropFirst().filter { $0 != "--join" }.elementsEqual(expected) ? pid : nil
    }

    /// The value of `peers`; a node with an empty `public` takes no calls.
    package static func peers(_ nodes: [ClusterFile.Node]) -> String {
        let lines = nodes.map { peer in
            let origin = peer.public.isEmpty ? "false" : "\"\(peer.public)\""
            return
                "    { node: \(peer.node), region: \"\(peer.region)\", peer: \"\(peer.peer)\", "
                + "http: \"\(peer.host)\"\(peer.public == peer.http ? "" : ", public: \(origin)") },"
        }
        return "[\n\(lines.joined(separator: "\n"))\n  ]"
    }

    /// The text of a node's configuration file; `settings` are its last lines and define the flows.
    private static func sampleConfiguration(
        _ node: ClusterFile.Node,
        of nodes: [ClusterFile.Node],
        cluster: String,
        settings: String,
        target: String?
    ) -> String {
        let keyPair = #"certificate: "node-\#(node.node).pem", key: "node-\#(node.node).key""#
        let https = node.origin?.isSecure == true ? "\n  tls: { \(keyPair) }," : ""
        // A single node has only its log to repair its state from.
        let log = nodes.count > 1 ? "\n  state: { log_days: 7 }," : ""
        let targets = ["https://bank.example/", target].compactMap { $0.map { "\"\($0)\"" } }
        return """
            // Node \(node.node) of a cluster on one machine, written by verdict.
            {
              cluster: "\(cluster)",
              node: \(node.node),
              region: "\(node.region)",
              data: "\(node.data)", // relative to this file
              secrets: "secrets.json5",
              bootstrap: "automatic", // empty nodes found a new cluster; for real calls use "manual"

              http: "\(node.host)",\(https)
              public: "\(node.public)", // what platforms call and sign
              peer: "\(node.peer)",
              peer_tls: { mode: "require", ca: "ca.pem", \(keyPair) },
              peers: \(Self.peers(nodes)),\(log)

              allowed_targets: [\(targets.joined(separator: ", "))],
            \(settings)
            }

            """
    }
}

package func loopback(_ port: Int) -> HostPort { HostPort(host: "127.0.0.1", port: UInt16(port)) }
