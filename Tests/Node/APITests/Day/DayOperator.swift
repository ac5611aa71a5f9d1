@testable import TestSupport
import HTTP

/// Changes the configuration as the manual says, with a minute or two between reloads, and may forget a node.
final class DayOperator {
    private enum Chore: CaseIterable {
        case addFlow, retireFlow, widenWebhook, narrowWebhook, rotateToken, pauseIdleWebhook
    }

    private(set) var isDone = false
    /// What each node has last read.
    private(set) var loaded: [Int: DaySettings] = [:]
    private(set) var pausedTeam: Team?
    private unowned let day: Day
    private var files = DaySettings()
    private var outdatedNodes: Set<Int> = []
    private var cluster: VirtualCluster { day.cluster }

    init(_ day: Day) { self.day = day }

    func install() throws {
        try cluster.configure([cluster.carrier(nil)], "max_calls_per_hour: 100000,")
        try cluster.configureChecker(timeout: 2000)
        let secrets = Team.allCases.map {
            "\($0): { secrets: ['whsec_\(String(repeating: $0.rawValue, count: 8))'] },"
        }
        try cluster.edit(cluster.secretsFile) {
            $0.replacingFirst("digest_key:", with: "webhooks: { \(secrets.joined()) }, digest_key:")
        }
        try edit { _ in }
        for node in cluster.numbers { try start(node) }
        try cluster.awaitReady()
    }

    func start() {
        day.findings.allow(["configuration_differs", "reload_needed"]) { [unowned self] in
            !outdatedNodes.isEmpty
        }
        day.findings.allow(["webhook_paused"]) { [unowned self] in pausedTeam != nil }
        work(through: Array(day.some(of: Chore.allCases).prefix(3)))
    }

    /// Does what the findings ask for.
    func tidyUp() throws {
        for node in outdatedNodes.sorted() { try reload(node) }
        if let pausedTeam { try operate("/v1/webhooks/\(pausedTeam)/resume") }
        pausedTeam = nil
    }

    func nodes(with flow: DayFlow) -> [Int] {
        cluster.numbers.filter { loaded[$0]?.flows.contains(flow) == true }
    }

    func start(_ node: Int) throws {
        try cluster.start(node)
        hasReadFiles(node)
    }

    func edit(_ change: (inout DaySettings) -> Void) throws {
        change(&files)
        for node in cluster.numbers {
            try cluster.edit(cluster.configuration(of: node)) {
                $0.split(separator: "flows: {")[0] + files.text + "}"
            }
        }
        outdatedNodes = Set(cluster.numbers)
    }

    func editSecrets(replacing old: String, with new: String) throws {
        try cluster.edit(cluster.secretsFile) { $0.replacingFirst(old, with: new) }
        outdatedNodes = Set(cluster.numbers)
    }

    func operate(_ path: String, body: String? = nil) throws {
        let request = Wire.request("POST", path, token: cluster.document.tokens.operate, body: body)
        try day.agenda.send(request, to: day.pick(cluster.numbers)) { [unowned self] response in
            guard let response, response.status != 503 else {
                return day.agenda.after(1) { [unowned self] in try operate(path, body: body) }
            }
            day.expect(
                response.status < 400,
                "an operator's request works",
                "\(path): \(response.text)"
            )
        }
    }

    private func work(through chores: [Chore]) {
        guard let chore = chores.first else { return isDone = true }
        day.agenda.after(day.seconds(5...60)) { [unowned self] in
            day.note("the operator begins to \(chore)")
            try perform(chore) { [unowned self] in work(through: Array(chores.dropFirst())) }
        }
    }

    private func perform(_ chore: Chore, then next: @escaping Agenda.Step) throws {
        switch chore {
        case .addFlow:
            try edit {
                $0.flows.append(.fresh)
                $0.webhooks[.bank]?.append(.fresh)
            }
            day.traffic.begin(using: .fresh)
        case .retireFlow:
            day.traffic.stop(using: .legacy)
            // The last opens may still wait for a majority.
            return day.agenda.after(15) { [unowned self] in
                try edit { $0.flows.removeAll { $0 == .legacy } }
                rollOut(then: next)
            }
        case .widenWebhook: try edit { $0.webhooks[.bank]?.append(day.pick([.otp, .app])) }
        case .narrowWebhook:
            let flow = day.pick(day.traffic.flows)
            try edit { $0.webhooks = $0.webhooks.mapValues { $0.filter { $0 != flow } } }
        case .rotateToken: return try rotateToken(then: next)
        case .pauseIdleWebhook:
            if !day.traffic.flows.contains(where: { DaySettings().sends($0, to: .shop) }) {
                pausedTeam = .shop
                try operate("/v1/webhooks/shop/pause")
            }
            return try next()
        }
        rollOut(then: next)
    }

    private func rotateToken(then next: @escaping Agenda.Step) throws {
        let old = "\"\(day.backend.token)\""
        let new = "ingest-token-0002"
        try editSecrets(replacing: old, with: "\(old), \"\(new)\"")
        reload(inTurn: day.shuffled(cluster.numbers)) { [unowned self] in
            day.backend.token = new
            // Until the old token is no longer used.
            day.agenda.after(15) { [unowned self] in
                try editSecrets(replacing: "\(old),", with: "")
                rollOut(then: next)
            }
        }
    }

    private func rollOut(then next: @escaping Agenda.Step) {
        let forgotten = day.chance(percent: 40) ? 1 : 0
        reload(inTurn: day.shuffled(cluster.numbers).dropLast(forgotten), then: next)
    }

    private func reload(inTurn nodes: [Int], then next: @escaping Agenda.Step) {
        guard let node = nodes.first else { return day.agenda.after(0, next) }
        day.agenda.once({ [unowned self] in cluster.nodes[node]?.isPaused != true }) {
            [unowned self] in
            try reload(node)
            day.agenda.after(nodes.count > 1 ? day.seconds(1...120) : 0) { [unowned self] in
                reload(inTurn: Array(nodes.dropFirst()), then: next)
            }
        }
    }

    private func reload(_ node: Int) throws {
        guard cluster.isRunning(node) else { return }
        try cluster.reload(node)
        hasReadFiles(node)
    }

    private func hasReadFiles(_ node: Int) {
        day.note("node \(node) reads its files")
        loaded[node] = files
        outdatedNodes.remove(node)
    }
}
