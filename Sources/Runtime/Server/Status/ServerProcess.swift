import API
import HTTP
import NodeCore
import Reactor

/// Answers the node's questions about its sockets, certificates and files.
final class ServerProcess: NodeProcess {
    private let dataDirectory: String
    private let http: HTTPServer
    private let peers: PeerTransport
    private let tls: NodeTLS
    private let history: ProcessHistory

    init(
        dataDirectory: String,
        http: HTTPServer,
        peers: PeerTransport,
        tls: NodeTLS,
        history: ProcessHistory
    ) {
        self.dataDirectory = dataDirectory
        self.http = http
        self.peers = peers
        self.tls = tls
        self.history = history
    }

    var facts: ProcessFacts {
        var facts = ProcessFacts()
        facts.runningOut = tls.expiryWarnings.map { "certificate \($0)" }
        facts.refusedReload = refusedReload
        facts.settingsAwaitingRestart = history.settingsAwaitingRestart
        facts.certificateTerms = certificateTerms
        facts.links = peers.memberLinks.map(ProcessFacts.Link.init)
        facts.http = http.counters
        facts.refusedPeers = peers.refusedPeers
        facts.peerHandshakeFailures = peers.handshakeFailures
        facts.freeDiskBytes = try? FileDisk(directory: dataDirectory).free()
        facts.startMilliseconds = history.startMilliseconds
        facts.uptimeSeconds = history.uptimeSeconds
        return facts
    }

    var certificateTerms: [ProcessFacts.CertificateTerm] {
        tls.earliestTerms.map {
            ProcessFacts.CertificateTerm(
                use: $0.use,
                end: UInt64(clamping: $0.end),
                lifetimeSeconds: UInt64($0.lifetime)
            )
        }
    }

    var usage: ProcessUsage { .measure() }

    func consoleResponse(to route: Route) throws(Problem) -> Response {
        if route.kind == .consoleFile { return try ConsoleResponse.file(route.file) }
        return route.isRedirect ? ConsoleResponse.redirect : try ConsoleResponse.file("index.html")
    }

    /// Any reader may see it, so the details stay in the log.
    private var refusedReload: String? {
        history.refusedReload ?? (tls.hasFailure ? "\(NodeLoop.certificateFailure)" : nil)
    }
}

extension ProcessFacts.Link {
    fileprivate init(_ link: PeerLink) {
        self.init(to: link.peer)
        isUp = link.isUp
        bytesSent = link.bytesSent
        bytesReceived = link.bytesReceived
        queuedBytes = link.stream?.output.count ?? 0
        tlsFailure = link.tlsFailure
    }
}
