@testable import TestSupport
import Configuration
import HTTP
import Outbound
import Raft
import Reactor
import Server
import TLS
import Testing

@Suite("the outbound client, against scripted servers and with a scripted clock")
struct OutboundClientTests {
    private final class ScriptedServer {
        let listener: Listener
        /// With nil it hangs, and with an empty text it closes the connection.
        var reply: String?
        private(set) var requests: [String] = []
        private(set) var unanswered = 0
        private var forgotten = 0
        private var streams: [(stream: ByteStream, input: String)] = []

        init(status: Int?) throws {
            listener = try Listener(on: HostPort(host: "127.0.0.1", port: 0))
            reply = status.map { "HTTP/1.1 \($0) X\r\nContent-Length: 0\r\n\r\n" }
        }

        var address: ResolvedAddress? { .numeric(HostPort(host: "127.0.0.1", port: listener.port)) }

        var connections: Int { streams.count }

        /// As a firewall does: their requests are read, but never answered.
        func forgetConnections() { forgotten = streams.count }

        func serve(_ poller: Poller) throws {
            while case .connection(let accepted) = listener.accept() {
                streams.append((try ByteStream(accepted, poller: poller, token: 0), ""))
            }
            var buffer = [UInt8](repeating: 0, count: 4096)
            for at in streams.indices {
                let stream = streams[at].stream
                guard case .bytes(let count) = stream.read(into: &buffer) else { continue }
                streams[at].input += String(decoding: buffer[..<count], as: UTF8.self)
                guard streams[at].input.hasSuffix("\r\n\r\n") else { continue }
                requests.append(streams[at].input)
                streams[at].input = ""
                guard let reply, at >= forgotten else {
                    unanswered += 1
                    continue
                }
                stream.output.bytes += reply.utf8
                _ = stream.flush()
                if reply == "" { stream.finishWriting() }
            }
        }
    }

    enum DNS { case working, failing, hanging }

    /// No name is really looked up: each has the addresses of `servers`.
    private final class Rig {
        private final class Lookups { var count = 0 }

        var servers: [ScriptedServer]
        var now = Instant(nanoseconds: 1)
        var dns = DNS.working
        /// They come before those of `servers`.
        var deadAddresses: [ResolvedAddress] = []
        private(set) var answeredLookups = 0
        private let poller: Poller
        private let client: OutboundClient
        private let lookups = Lookups()

        init(_ servers: [ScriptedServer], url: String = "http://bank.test", proxy: String? = nil)
            throws
        {
            self.servers = servers
            poller = try Poller()
            let origin = try #require(WebOrigin(url))
            let tls = origin.isSecure ? try TLSContext.client(trusting: []) : nil
            var limits = Service.Limits()
            limits.connections = 6
            client = OutboundClient(
                origin,
                route: ProxyEnvironment { $0.hasPrefix("http") ? proxy : nil }.route(to: origin),
                limits: limits,
                poller: poller,
                tls: { tls },
                makeToken: { $0 },
                lookUp: { [lookups] _ in lookups.count += 1 }
            )
        }

        func send(_ headers: [(name: String, value: String)] = []) throws -> OutboundResult? {
            client.expire(at: now)
            client.send(OutboundRequest("POST", "/a", headers: headers), id: 1, at: now)
            return try results(1).first
        }

        func send(atOnce count: Int) throws -> [OutboundResult] {
            client.expire(at: now)
            for id in 0..<count {
                client.send(OutboundRequest("POST", "/a"), id: UInt64(id), at: now)
            }
            return try results(count)
        }

        func probe() { client.probe(nil, at: now, until: now.advanced(by: .seconds(10))) }

        private func answerLookup() {
            guard lookups.count > 0 else { return }
            guard dns != .hanging else {
                return client.expire(at: now.advanced(by: .milliseconds(500)))
            }
            lookups.count = 0
            answeredLookups += 1
            let addresses = deadAddresses + servers.compactMap(\.address)
            client.resolved(
                dns == .working ? .success(addresses) : .failure(SystemError("look up", code: 0)),
                at: now
            )
        }

        /// The clock stands still, until a server or DNS hangs.
        private func results(_ count: Int) throws -> [OutboundResult] {
            var events: [Poller.Event] = []
            var results: [OutboundResult] = []
            for _ in 0..<30_000 where results.count < count {
                try poller.wait(nanoseconds: 1_000_000, into: &events)
                for event in events where event.token != 0 { client.handle(event, at: now) }
                for server in servers + retired {
                    let before = server.unanswered
                    try server.serve(poller)
                    if server.unanswered > before {
                        client.expire(at: now.advanced(by: .seconds(15)))
                    }
                }
                answerLookup()
                results += client.takeResults().map(\.result)
            }
            return results
        }

        /// They still answer, but the name no longer has their addresses.
        var retired: [ScriptedServer] = []

        func status() throws -> Int? {
            if case .response(let response, _)? = try send() { response.status } else { nil }
        }

        func failure(_ headers: [(name: String, value: String)] = []) throws -> OutboundFailure {
            let found: OutboundFailure? =
                if case .failed(let failure)? = try send(headers) { failure } else { nil }
            return try #require(found)
        }
    }

    @Test("after a failure the next request goes to another address", arguments: [502, 404, nil])
    func rotation(status: Int?) throws {
        let rig = try Rig([ScriptedServer(status: status), ScriptedServer(status: 200)])
        #expect(try (0..<4).map { _ in try rig.status() } == [status, 200, 200, 200])
    }

    @Test("an address that the name has lost is left within a minute", arguments: [503, 200])
    func movedName(status: Int) throws {
        let rig = try Rig([ScriptedServer(status: status)])
        #expect(try rig.status() == status)
        (rig.retired, rig.servers) = (rig.servers, [try ScriptedServer(status: 204)])
        for _ in 0..<10 {
            rig.now = rig.now.advanced(by: .seconds(5))
            _ = try rig.status()
        }
        #expect(try rig.status() == 204)
    }

    @Test(
        "the last addresses serve while DNS gives no better ones",
        arguments: [DNS.failing, .hanging, .working]
    )
    func quietHour(dns: DNS) throws {
        let rig = try Rig([ScriptedServer(status: 200)])
        #expect(try rig.status() == 200)
        rig.retired = rig.servers
        rig.servers = [try ScriptedServer(status: 204)]
        rig.dns = dns
        rig.now = rig.now.advanced(by: .seconds(3600))
        #expect(try rig.status() == (dns == .working ? 204 : 200))
    }

    @Test("a failed connection causes a lookup, at most once a second")
    func refusingAddress() throws {
        let rig = try Rig([])
        let moved = try ScriptedServer(status: 204)
        rig.deadAddresses = [try #require(try ScriptedServer(status: nil).address)]
        for _ in 0..<5 { #expect(try !rig.failure().mayHaveBeenSent) }
        #expect(rig.answeredLookups == 1)
        rig.deadAddresses = []
        rig.servers = [moved]
        rig.now = rig.now.advanced(by: .seconds(1))
        _ = try rig.send()
        #expect(try rig.status() == 204)
    }

    @Test("forgotten connections cost one request, which is not sent again")
    func forgottenConnections() throws {
        let server = try ScriptedServer(status: 200)
        let rig = try Rig([server])
        #expect(try rig.send(atOnce: 6).count == 6)
        server.forgetConnections()
        let failure = try rig.failure()
        #expect(failure.isTimeout && !failure.isStaleConnection)
        #expect(try rig.status() == 200 && server.requests.count == 8)
    }

    @Test(
        "in any order, failing DNS costs no request, and forgotten connections fail once",
        arguments: UInt64(1)...20
    )
    func drawnFaults(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let server = try ScriptedServer(status: 200)
        let rig = try Rig([server])
        #expect(try rig.status() == 200)
        var allowedFailures = 0
        for _ in 0..<10 {
            rig.dns = [.working, .failing, .hanging][random.below(3)]
            rig.now = rig.now.advanced(by: .seconds([0, 2, 40, 3600][random.below(4)]))
            if random.chance(percent: 30) {
                server.forgetConnections()
                allowedFailures = 1
            }
            let count = 1 + random.below(6)
            let answered = try rig.send(atOnce: count).count {
                if case .response = $0 { true } else { false }
            }
            if answered < count { allowedFailures -= 1 }
            #expect(allowedFailures >= 0)
        }
    }

    @Test("a probe without a request only connects")
    func connectingProbe() throws {
        let server = try ScriptedServer(status: 200)
        let rig = try Rig([server])
        rig.probe()
        for _ in 1...2 { #expect(try rig.status() == 200) }
        #expect(server.connections == 2 && server.requests.count == 2)
    }

    @Test("a request is not repeated, even if its connection was stale")
    func noRepeat() throws {
        let server = try ScriptedServer(status: 200)
        let rig = try Rig([server, ScriptedServer(status: 200)])
        #expect(try rig.status() == 200)
        server.reply = ""
        let (reused, fresh) = (try rig.failure(), try rig.failure())
        #expect(reused.mayHaveBeenSent && reused.isStaleConnection)
        #expect(fresh.mayHaveBeenSent && !fresh.isStaleConnection)
        #expect(rig.servers.map(\.requests.count) == [3, 0])
    }

    @Test("a header cannot add a line")
    func badHeader() throws {
        let rig = try Rig([ScriptedServer(status: 200)])
        #expect(try !rig.failure([("A", "1\r\nB: 2")]).mayHaveBeenSent)
    }

    @Test(
        "a proxy that opens no tunnel is named, without its credentials",
        arguments: [
            (403, "refused the tunnel with status 403"),
            (407, "status 407; the credentials were refused"),
            (nil, "timed out waiting for the tunnel"),
        ] as [(Int?, String)]
    )
    func noTunnel(status: Int?, reason: String) throws {
        let proxy = try ScriptedServer(status: status)
        let rig = try Rig([proxy], url: "https://bank.test", proxy: "http://u:p%40@proxy.test:3128")
        let failure = try rig.failure()
        #expect(failure.reason == "proxy proxy.test:3128: \(reason)" && !failure.mayHaveBeenSent)
        let head = "CONNECT bank.test:443 HTTP/1.1\r\nHost: bank.test:443\r\n"
        #expect(proxy.requests == [head + "Proxy-Authorization: Basic dTpwQA==\r\n\r\n"])
    }

    @Test("a proxy gets plain HTTP with the whole URL")
    func forwarding() throws {
        let proxy = try ScriptedServer(status: 200)
        #expect(try Rig([proxy], proxy: "u:p@proxy.test:3128").status() == 200)
        let head =
            "POST http://bank.test/a HTTP/1.1\r\nHost: bank.test\r\nProxy-Authorization: Basic dTpw\r\n"
        #expect(proxy.requests.first?.hasPrefix(head) == true)
    }

    @Test("an unusable proxy variable fails the request instead of going around the proxy")
    func invalidProxy() throws {
        let rig = try Rig([ScriptedServer(status: 200)], proxy: "socks5://u:hidden@proxy.test")
        let reason = try rig.failure().reason
        #expect(reason.contains("http_proxy") && !reason.contains("hidden"))
    }
}
