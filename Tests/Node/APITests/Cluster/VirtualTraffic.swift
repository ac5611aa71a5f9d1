@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Outbound
import Raft
import Testing
import Verification

/// Three nodes with production's timers, and overlapping calls of people who enter the right code once.
final class VirtualTraffic {
    enum Kind: CaseIterable { case carrier, checker, receiver }

    final class Call {
        let number: Int
        let node: Int
        fileprivate let openedAt: Instant
        /// Until that service first took the call's request.
        fileprivate(set) var wait: [Kind: Duration] = [:]
        fileprivate(set) var rings = 0
        fileprivate(set) var hasPassed = false
        /// It was sent to another node.
        fileprivate(set) var wasMoved = false
        /// Its open got 429.
        fileprivate(set) var refusal: Response?

        fileprivate init(_ number: Int, at node: Int, _ now: Instant) {
            (self.number, self.node, openedAt) = (number, node, now)
        }

        var attempt: String { "va_\(number)" }
    }

    private static let step = Duration.milliseconds(20)

    let cluster: VirtualCluster
    /// They take the calls in turn.
    var nodes = [1, 2, 3]
    /// These two apply to further opens; the other flow is `bulk`.
    var flow = "played"
    var expiresIn = 600
    /// Every node reloads its files in the middle of each `play`.
    var reloadsHalfway = false
    private(set) var calls: [Call] = []
    private let kinds: [Kind]
    private var ringing: [(call: Call, query: String)] = []
    private var waiting: [(connection: VirtualConnection, resume: (Response) throws -> Void)] = []

    /// Each call uses these kinds of service.
    init(
        _ kinds: [Kind],
        carriers: Int = 1,
        callsPerSecond: Int = 50,
        dialing: String = "max_calls_per_hour: 100000,",
        maxInFlight: Int? = nil
    ) throws {
        (self.kinds, cluster) = (kinds, try VirtualCluster(nodes: 3, timers: ""))
        if kinds.contains(.carrier) {
            let all = (0..<carriers).map { _ in cluster.carrier(nil) }
            for carrier in all { carrier.handle = { [unowned self] in ring($0) } }
            try cluster.configure(all, dialing, rate: callsPerSecond)
        }
        let limit = maxInFlight.map { "max_in_flight: \($0)" } ?? ""
        if kinds.contains(.receiver) { try cluster.configureWebhook(limit) }
        if kinds.contains(.checker) { try cluster.configureChecker(timeout: 2000, settings: limit) }
        for kind in [Kind.checker, .receiver] {
            self[kind].handle = { [unowned self] in
                if $0.text.contains("va_") { note($0, at: kind) }
                $0.answer(right: true)
            }
        }
        try cluster.start(
            flows:
                "bulk: { kind: 'code' }, played: { kind: 'code', \(kinds.contains(.checker) ? "checker: 'bank'" : "") }"
        )
        try wait(seconds: 2)
    }

    /// Adds a second checker or receiver, for the flow `bulk`, that has just failed a request and stays down.
    func addFailingService(_ kind: Kind, _ failure: VirtualService.Failure, usedAt node: Int) throws
    {
        let service = cluster.service(port: 3)
        service.faults = [.init(failure: failure)]
        let section = kind == .checker ? "checkers: {" : "webhooks: {"
        let secret = "whsec_" + String(repeating: "bcda", count: 8)
        try cluster.edit(cluster.secretsFile) {
            $0.replacingFirst(section, with: "\(section) spare: { secrets: ['\(secret)'] },")
        }
        let filter = kind == .checker ? "" : "flows: ['bulk']"
        for number in cluster.numbers {
            try cluster.edit(cluster.configuration(of: number)) {
                $0.replacingFirst(
                    section,
                    with: "\(section) spare: { url: '\(service.url)/', \(filter) },"
                )
                .replacingFirst(
                    "bulk: {",
                    with: kind == .checker ? "bulk: { checker: 'spare'," : "bulk: {"
                )
            }
            try cluster.reload(number)
        }
        try wait(seconds: 2)
        let code = kind == .checker ? #""subject":"spare""# : #""challenge":{"digits":"482913"}"#
        _ = try cluster.open("spare", at: node, body: #"{"flow":"bulk",\#(code)}"#)
        let phone = Phone(cluster, "spare", call: "CAspare", at: node)
        try expect(phone.send("?step=1", ["Digits": "482913"])) { _ in }
        try play(perSecond: 5, seconds: 5)
        try wait(seconds: 1)
        #expect(!service.exchanges.isEmpty)
    }

    subscript(kind: Kind) -> VirtualService {
        switch kind {
        case .carrier: cluster.carriers[0]
        case .checker: cluster.checker.service
        case .receiver: cluster.receiver
        }
    }

    /// Opens attempts at an even rate, whatever becomes of the earlier ones.
    @discardableResult
    func play(perSecond: Int, seconds: Int) throws -> [Call] {
        let (first, steps) = (calls.count, seconds * Int(.seconds(1) / Self.step))
        for step in 0..<steps {
            if reloadsHalfway, step == steps / 2 {
                for node in cluster.numbers { try cluster.reload(node) }
            }
            while (calls.count - first) * steps <= step * perSecond * seconds { try open() }
            try advance()
        }
        return Array(calls[first...])
    }

    /// Stops and starts each node as the manual says, the leader first, while calls go on.
    func restartInTurn(perSecond: Int) throws {
        func play(until what: String, _ condition: () -> Bool) throws {
            for _ in 0..<30 where !condition() { try self.play(perSecond: perSecond, seconds: 1) }
            guard condition() else { throw TestFailure(description: "timed out until \(what)") }
        }
        let leader = try cluster.leader()
        for node in [leader] + cluster.numbers.filter({ $0 != leader }) {
            // Requests to the services are in flight at the signal.
            try burst(perSecond)
            for _ in 0..<3 { try advance() }
            cluster.nodes[node]?.beginStopping()
            try play(until: "node \(node) has exited") { !cluster.isRunning(node) }
            try cluster.start(node)
            try play(until: "node \(node) is ready") {
                cluster.nodes[node]?.readiness.status == 200
            }
        }
    }

    /// Opens attempts at the same moment.
    @discardableResult
    func burst(_ count: Int) throws -> [Call] {
        for _ in 0..<count { try open() }
        return calls.suffix(count)
    }

    func wait(seconds: Int) throws {
        let end = cluster.replicas.now.advanced(by: .seconds(seconds))
        while cluster.replicas.now < end {
            if waiting.isEmpty {
                cluster.replicas.run(atMost: time(from: cluster.replicas.now, to: end)) {
                    !ringing.isEmpty
                }
            }
            try advance()
        }
    }

    /// Every request to a service names its attempt before any random text.
    func call(of exchange: VirtualService.Exchange) -> Call {
        let body = exchange.request.body ?? []
        let start = body.firstRange(of: Array("va_".utf8))?.upperBound ?? 0
        return calls[body[start...].prefix { $0 &- 48 < 10 }.reduce(0) { $0 * 10 + Int($1 - 48) }]
    }

    private func time(from start: Instant, to end: Instant) -> Duration {
        .nanoseconds(end.nanoseconds(since: start))
    }

    private func advance() throws {
        cluster.replicas.run(for: Self.step)
        for (call, query) in exchange(&ringing, with: []) {
            try expect(phone(of: call).send(query)) { [unowned self] _ in try enterCode(call) }
        }
        for one in exchange(&waiting, with: []) {
            if let response = one.connection.takeResponse() {
                try one.resume(response)
            } else {
                waiting.append(one)
            }
        }
    }

    private func expect(_ sent: any TestConnection, resume: @escaping (Response) throws -> Void) {
        if let sent = sent as? VirtualConnection { waiting.append((sent, resume)) }
    }

    /// A balancer or a fallback URL passes over a node that refuses connections.
    private func listener(for call: Call) -> Int {
        ([call.node] + cluster.numbers).first { cluster.nodes[$0]?.isListening == true }
            ?? call.node
    }

    private func phone(of call: Call) -> Phone {
        Phone(cluster, call.attempt, call: "CA\(call.number)", at: listener(for: call))
    }

    private func open() throws {
        let call = Call(calls.count, at: nodes[calls.count % nodes.count], cluster.replicas.now)
        calls.append(call)
        let code =
            kinds.contains(.checker)
            ? #""subject":"s\#(call.number)""# : #""challenge":{"digits":"482913"}"#
        let dial =
            kinds.contains(.carrier) ? #","dial":{"to":"+1500\#(5_000_000 + call.number)"}"# : ""
        let body =
            #"{"flow":"\#(flow)","expires_in":\#(expiresIn),"targets":{"verified":"\#(Phone.verifiedTarget)"},\#(code)\#(dial)}"#
        let connection = try cluster.connect(listener(for: call))
        try connection.send(
            Wire.request(
                "PUT",
                "/v1/attempts/\(call.attempt)",
                token: cluster.document.tokens.ingest,
                body: body
            )
        )
        expect(connection) { [unowned self] response in
            if response.status == 429 { return call.refusal = response }
            guard response.status == 201 else { throw TestFailure(description: response.text) }
            if dial.isEmpty { try enterCode(call) }
        }
    }

    private func enterCode(_ call: Call) throws {
        try expect(phone(of: call).send("?step=1", ["Digits": "482913"])) {
            (call.hasPassed, call.wasMoved) = ($0.passes, $0.isHold)
        }
    }

    @discardableResult
    private func note(_ exchange: VirtualService.Exchange, at kind: Kind) -> Call {
        let call = call(of: exchange)
        call.wait[kind] = call.wait[kind] ?? time(from: call.openedAt, to: exchange.sentAt)
        return call
    }

    private func ring(_ exchange: VirtualService.Exchange) {
        let call = note(exchange, at: .carrier)
        call.rings += 1
        exchange.answer(201, #"{"sid":"CA\#(call.number)"}"#)
        ringing.append(
            (call, String((exchange.fields["Url"] ?? "").drop { $0 != "?" }.prefix { $0 != "#" }))
        )
    }
}
