import CLI
import Client
import Configuration
import ConfigurationIO
import FoundationEssentials
import Glibc
import Providers
import Server
import Testing
import Verification
import Program

@Suite("clusters on one machine")
struct LocalClusterTests {
    /// A directory that goes with its value.
    private final class TemporaryDirectory {
        let path: String
        init() throws {
            path = FileManager.default.temporaryDirectory.path + "/verdict-\(UUID().uuidString)"
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        deinit { try? FileManager.default.removeItem(atPath: path) }

        var files: [String] {
            get throws { try FileManager.default.contentsOfDirectory(atPath: path).sorted() }
        }
        func bytes(_ name: String) throws -> [UInt8] {
            try ConfigurationFile(reading: "\(path)/\(name)").bytes
        }
        func local(_ command: String, _ words: String...) -> Client.ExitStatus {
            Commands.table.run(["local", command, "--dir", path] + words)
        }
        func cluster() throws -> ClusterFile { try ClusterFile.load("\(path)/cluster.json") }
    }

    @Test(
        "the nodes of a cluster with regions list each other at their own relays, without a warning"
    )
    func regions() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("init", "--regions", "--nodes", "4") == .usage)
        #expect(directory.local("init", "--regions", "--base-port", "7100") == .done)
        let file = try directory.cluster()
        #expect(file.nodes.map(\.region) == ["virginia", "ireland", "singapore"])
        #expect(file.relays?.links.count == 6)
        let configuration = try NodeConfiguration.load("\(directory.path)/node-2.json5")
        #expect(configuration.peers.map(\.address.port) == [8121, 8102, 8123])
        #expect(configuration.peers.map(\.http.port) == [7121, 7102, 7123])
        #expect(configuration.peers.map(\.publicOrigin?.text) == file.nodes.map(\.http))
        #expect(try configuration.warnings(with: Secrets.load(for: configuration)).isEmpty)
    }

    @Test("clusters that pick their ports share none, although none of them runs yet")
    func automaticPorts() throws {
        // Without the reservation, so many draws would almost surely meet.
        let bases = try (0..<300).map { _ in try FreePorts.reserve(offsets: [0, 1, 2]) }
        #expect(Set(bases.flatMap { [$0, $0 + 1, $0 + 2] }).count == 900)
    }

    @Test(
        "a file of settings replaces whole fields, however it is written",
        arguments: [
            "{flows: {own: {kind: 'confirm', expires_in: 1}}}",
            "\u{feff}// Ours,\r\n{\r\n  flows: {own: {kind: 'confirm', expires_in: 1}} // last,\r\n}\r\n",
            #"{"log": {"level": "debug"}, "flows": {"own": {"kind": "confirm", "expires_in": 1}},} /* } */"#,
        ]
    )
    func ownSettings(text: String) throws {
        let (directory, own) = (try TemporaryDirectory(), try TemporaryDirectory())
        let (settings, secrets) = ("\(own.path)/settings.json5", "\(own.path)/secrets.json5")
        try write(text, to: settings, mode: 0o644)
        let client = "{clients: {ivr: {tokens: ['sixteen-or-more-bytes'], scopes: ['report']}}}"
        try write(client, to: secrets, mode: 0o644)
        let initialize = { directory.local("init", "--settings", settings, "--secrets", secrets) }
        #expect(initialize() == .done)
        for node in 1...3 {
            let configuration = try NodeConfiguration.load("\(directory.path)/node-\(node).json5")
            #expect(configuration.flows.map(\.name) == [FlowSettings.unnamed, "own"])
            #expect(configuration.dialing != nil)
            #expect(try Secrets.load(for: configuration).clients.contains { $0.name == "ivr" })
        }
        #expect(initialize() == .done)
        try write("{flows: {}}", to: settings, mode: 0o644)
        #expect(initialize() == .usage)
    }

    @Test(
        "a mistake in such a file is named with its line, and nothing is written",
        arguments: [
            ("--settings", "{\n\n  flows: {a: {kind: 'cod'}}}", "own.json5:3: flows.a.kind"),
            ("--settings", "{\n  peers: []}", "own.json5:2: peers: is set by the local cluster"),
            ("--settings", "{log: {},\nlog: {}}", "own.json5:2: log: repeats a field of line 1"),
            ("--settings", "flows: {}", "own.json5:1: "),
            ("--settings", "{flow: {}}", "own.json5:1: flow: "),
            (
                "--settings", "{webhooks: {crm: {url: 'http://127.0.0.1:1/'}}}",
                "the file for --secrets: webhooks.crm.secrets: is missing"
            ),
            ("--secrets", "{tokens: {}}", "own.json5:1: tokens: is set by the local cluster"),
            ("--secrets", "{\nclients: {a: {tokens: ['x']}}}", "own.json5:2: clients.a."),
        ]
    )
    func mistakes(option: String, text: String, message: String) throws {
        let (directory, own) = (try TemporaryDirectory(), try TemporaryDirectory())
        try write(text, to: "\(own.path)/own.json5", mode: 0o644)
        let command = try #require(Commands.table.all.first { $0.name == "local init" })
        let words = ["--dir", directory.path, option, "\(own.path)/own.json5"]
        let failure = #expect(throws: CommandFailure.self) {
            try command.run(Arguments(words[...], for: command))
        }
        #expect(failure?.message.contains(message) == true, "\(failure?.message ?? "")")
        #expect(try directory.files == [])
    }

    @Test("the files that are written are good, and belong together")
    func good() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("init", "--nodes", "5", "--base-port", "7100") == .done)
        let file = try directory.cluster()
        #expect(file.nodes.map(\.http).first == "http://127.0.0.1:7101")
        #expect(file.nodes.map(\.region).prefix(3) == ["us-east", "eu-west", "ap-south"])
        for node in file.nodes {
            let configuration = try NodeConfiguration.load(
                "\(directory.path)/node-\(node.node).json5"
            )
            #expect(configuration.publicOrigins.map(\.text) == [node.http])
            #expect(configuration.region == node.region)
            #expect(configuration.dataDirectory == "\(directory.path)/node-\(node.node)")
            #expect(configuration.peers.count == 5)
            #expect(configuration.peerListen.port == UInt16(8100 + node.node))
            #expect(configuration.flow(named: "login")?.kind == .code)
            #expect(configuration.flow(named: "app")?.kind == .confirm)
            #expect(configuration.allowedTargets.refusal(of: "https://bank.example/x") == nil)
            _ = try Secrets.load(configuration.secretsFile)
        }
    }

    @Test("nobody but the owner may use the files with secrets, and none is left half written")
    func modes() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("init", "--nodes", "1") == .done)
        for name in ["cluster.json", "secrets.json5", "ca.key", "node-1.key"] {
            _ = try ConfigurationFile(reading: "\(directory.path)/\(name)", isSecret: true)
        }
        #expect(
            try directory.files == [
                "ca.key", "ca.pem", "cluster.json", "node-1", "node-1.json5", "node-1.key",
                "node-1.pem", "secrets.json5",
            ]
        )
    }

    @Test("secrets are made once: a second start keeps every file")
    func once() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("init") == .done)
        let names = ["cluster.json", "node-1.json5", "secrets.json5"]
        let before = try names.map(directory.bytes)
        #expect(directory.local("init") == .done)
        #expect(directory.local("init", "--nodes", "3", "--base-port", "8100") == .done)
        #expect(directory.local("init", "--nodes", "4") == .usage)
        #expect(directory.local("init", "--base-port", "8200") == .usage)
        #expect(try names.map(directory.bytes) == before)

        let other = try TemporaryDirectory()
        #expect(other.local("init") == .done)
        #expect(try other.bytes("secrets.json5") != before[2])
    }

    @Test("a process number that belongs to another program is not a node")
    func foreignProcess() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("init") == .done)
        // This very test runs under that number, and is no node.
        #expect(directory.local("set-pid", "--node", "2", "--pid", "\(getpid())") == .done)
        #expect(try directory.cluster().nodes.map(\.pid) == [nil, getpid(), nil])
        #expect(directory.local("pid", "--node", "2") == .no)
        #expect(directory.local("pid", "--node", "1") == .no)
        #expect(directory.local("wait", "--timeout", "1") == .no)

        #expect(directory.local("set-pid", "--node", "2", "--pid", "0") == .done)
        #expect(try directory.cluster().nodes.map(\.pid) == [nil, nil, nil])
        #expect(directory.local("set-pid", "--node", "4", "--pid", "5") == .usage)
        #expect(directory.local("pid", "--node", "4") == .usage)
    }

    @Test("where there is no cluster, commands say so")
    func noCluster() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("nodes") == .no)
        #expect(directory.local("init", "--nodes", "10") == .usage)
        #expect(directory.local("init", "--base-port", "65000") == .usage)
        #expect(try directory.files == [])
    }

    @Test(
        "a cluster file that lacks something is refused with what and where",
        arguments: [
            (
                #"{"nodes": [{"node": 1, "region": "r"}]}"#,
                "nodes[0].http is missing"
            ),
            (#"{"nodes": []}"#, "tokens is missing"),
            (#"{"nodes": [{"node": "1"}]}"#, "nodes[0].node is not a number"),
            (#"{"nodes": [], "tokens": {"ingest": 1}}"#, "tokens.ingest is not a string"),
            (#"{"nodes": 1}"#, "nodes is not a list"),
            (#"{"nodes": [], "tokens": null}"#, "tokens is null"),
            (
                #"{nodes: [], tokens: {}, providers: {vonage: {secret: "s"}}}"#,
                "providers.vonage.api_key is missing"
            ),
            (#"{nodes: [{node: 1.5}]}"#, "nodes[0].node is not a number"),
            ("{} {}", "there is more after the end of the document"),
        ]
    )
    func badClusterFile(text: String, fault: String) throws {
        let directory = try TemporaryDirectory()
        let path = "\(directory.path)/cluster.json"
        try Data(("// prod\n" + text).utf8).write(to: URL(filePath: path))
        #expect {
            try ClusterFile.load(path)
        } throws: { error in
            (error as? CommandFailure)?.message == "\(path):2: is not a cluster file: \(fault)"
        }
    }

    @Test("a cluster file may have comments and trailing commas")
    func commentedClusterFile() throws {
        let directory = try TemporaryDirectory()
        let path = "\(directory.path)/cluster.json"
        let text =
            "{ // prod\n nodes: [{ node: 2, http: 'http://a:1', },], tokens: { read: 'r' }, }"
        try Data(text.utf8).write(to: URL(filePath: path))
        let file = try ClusterFile.load(path)
        #expect(try file.node(2).http == "http://a:1" && file.tokens.read == "r")
    }

    @Test("a directory of somebody else's is not taken for one without damage")
    func inspectForeign() throws {
        let directory = try TemporaryDirectory()
        #expect(Commands.table.run(["inspect", directory.path]) == .no)
        try Data("x".utf8).write(to: URL(filePath: "\(directory.path)/notes.txt"))
        #expect(Commands.table.run(["inspect", directory.path]) == .no)
    }

    @Test("a node cannot let itself in, and nobody who answers is a cluster that is away")
    func readmit() throws {
        let directory = try TemporaryDirectory()
        #expect(directory.local("init", "--base-port", "1") == .done)
        let at = ["--cluster", "\(directory.path)/cluster.json", "--timeout", "1"]
        #expect(Commands.table.run(["readmit", "3", "--node", "3"] + at) == .no)
        #expect(Commands.table.run(["readmit", "3"] + at) == .unreachable)
        #expect(Commands.table.run(["readmit", "9"] + at) == .usage)
        #expect(Commands.table.run(["lead", "3"] + at) == .unreachable)
        #expect(Commands.table.run(["lead", "9"] + at) == .usage)
    }
}
