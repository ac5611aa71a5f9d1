@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Verification

/// Edits the master files, and copies them host by host with a minute or two in between; it may forget a host.
final class DayOperator {
    enum Chore: CaseIterable {
        case addFlow, retireFlow, widenWebhook, narrowWebhook, rotateToken, pauseIdleWebhook
    }

    static let reread = "a node rereads old files"

    private(set) var isDone = false
    /// What each node has last read.
    private(set) var loaded: [Int: DaySettings] = [:]
    private(set) var pausedTeam: Team?
    private unowned let day: Day
    private(set) lazy var maintenance = Maintenance(day)
    private var files = DaySettings()
    /// What each host's disk has.
    private var copies: [Int: DaySettings] = [:]
    /// The nodes that have not read the newest secrets, which all hosts share here.
    private var lackingSecrets: Set<Int> = []
    private var outdatedNodes: [Int] {
        loaded.keys.sorted().filter { loaded[$0] != files || lackingSecrets.contains($0) }
    }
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
        if day.plan.isPaged { try usePaging() }
        if day.plan.procedure == .upgrade { cluster.supportedLevel = .floor }
        for node in cluster.numbers { try install(on: node) }
        try cluster.awaitReady()
    }

    private func usePaging() throws {
        cluster.useDataFiles()
        for node in cluster.numbers {
            try cluster.edit(cluster.configuration(of: node)) {
                $0.replacingFirst("journal:", with: "state: { index_after_records: 100 }, journal:")
            }
        }
    }

    func start() {
        day.findings.allow(["configuration_differs"]) { [unowned self] _ in !outdatedNodes.isEmpty }
        // Only a leader judges the waiting items again, so a reload without a majority ends nothing yet.
        var itemsMayWait = false
        day.findings.allow(["reload_needed"]) { [unowned self] _ in
            itemsMayWait = !outdatedNodes.isEmpty || itemsMayWait && day.world.lacksMajority
            return itemsMayWait
        }
        day.findings.allow(["reload_needed"]) { [unowned self] _ in
            hasRetired(.legacy) && day.world.lacksNode
        }
        // A leader cannot tell a flow that is retired and unlisted at once from one that was taken back.
        day.findings.allow(["webhook_dead_letters"]) { [unowned self] _ in
            hasRetired(.legacy) && !files.sends(.legacy, to: .bank)
        }
        day.findings.allow(["webhook_paused"]) { [unowned self] _ in pausedTeam != nil }
        maintenance.start()
        let chores = Array(day.some(of: Chore.allCases).prefix(3))
        let count = day.plan.choresBeforeProcedure
        let finish: Agenda.Step = { [unowned self] in
            work(through: Array(chores.dropFirst(count))) { [unowned self] in isDone = true }
        }
        work(through: Array(chores.prefix(count))) { [unowned self] in
            guard let procedure = day.plan.procedure else { return try finish() }
            maintenance.play(procedure, then: finish)
        }
    }

    /// Does what the findings ask for.
    func tidyUp() throws {
        try reloadOutdatedNodes()
        if let pausedTeam { try operate("/v1/webhooks/\(pausedTeam)/resume") }
        pausedTeam = nil
    }

    func reloadOutdatedNodes() throws {
        for node in outdatedNodes {
            try copyFiles(to: node)
            try reload(node)
        }
    }

    func install(on node: Int) throws {
        try copyFiles(to: node)
        try start(node)
    }

    /// The node has left the cluster.
    func forget(_ node: Int) {
        day.findings.noteCauses()
        loaded[node] = nil
    }

    func nodes(with flow: DayFlow) -> [Int] {
        cluster.numbers.filter { loaded[$0]?.flows.contains(flow) == true }
    }

    func hasRetired(_ flow: DayFlow) -> Bool { flow != .fresh && !files.flows.contains(flow) }

    func start(_ node: Int) throws {
        try cluster.start(node)
        hasReadFiles(node)
    }

    func edit(_ change: (inout DaySettings) -> Void) { change(&files) }

    private func copyFiles(to node: Int) throws {
        guard copies.updateValue(files, forKey: node) != files else { return }
        try cluster.edit(cluster.configuration(of: node)) {
            let head = $0.split(separator: "flows: {")[0]
                .replacing(
                    /allowed_prefixes: \[.*?\]/,
                    with: "allowed_prefixes: ['\(files.allowedPrefix)']"
                )
                .replacing(
                    /calls_per_second: \d+/,
                    with: "calls_per_second: \(files.callsPerSecond)"
                )
            return head + files.text + "} // of node \(node)"
        }
    }

    func editSecrets(replacing old: String, with new: String) throws {
        try cluster.edit(cluster.secretsFile) { $0.replacingFirst(old, with: new) }
        lackingSecrets = Set(cluster.numbers)
    }

    /// The operator gives up while any node is away, because a later transfer would surprise the day.
    func transferLeadership(to node: Int) throws {
        let body = #"{"node":\#(node),"forward":true}"#
        try operate(
            "/v1/cluster/leader",
            body: body,
            while: { [unowned self] in !day.world.lacksNode }
        )
    }

    /// Tries again as the commands do: at any node, unless one is named or must lead.
    func operate(
        _ path: String,
        method: String = "POST",
        body: String? = nil,
        at node: Int? = nil,
        then next: @escaping Agenda.Step = {},
        while isWanted: @escaping () -> Bool = { true }
    ) throws {
        guard isWanted() else { return }
        let request = Wire.request(method, path, token: cluster.document.tokens.operate, body: body)
        let changesMembers = path.hasPrefix("/v1/cluster/members")
        let target = (changesMembers ? cluster.leaders.first : node) ?? day.pick(cluster.numbers)
        try day.agenda.send(request, to: target) { [unowned self] response in
            let problem = response?.problem?.name
            day.note("\(path) at node \(target): \(problem ?? "\(response?.status ?? 0)")")
            // A leader transfers its leadership before it is removed, and promotes only a node that has caught up.
            let mayPass = changesMembers && ["not-leader", "not-caught-up"].contains(problem)
            guard let response, !day.mayRetry(after: response), !mayPass else {
                return day.agenda.after(1) { [unowned self] in
                    try operate(
                        path,
                        method: method,
                        body: body,
                        at: node,
                        then: next,
                        while: isWanted
                    )
                }
            }
            day.expect(response.status < 400, .operatorsRequestWorks, "\(path): \(response.text)")
            try next()
        }
    }

    private func work(through chores: [Chore], then next: @escaping Agenda.Step) {
        guard let chore = chores.first else { return day.agenda.after(0, next) }
        day.agenda.after(day.seconds(5...60)) { [unowned self] in
            day.note("the operator begins to \(chore)")
            day.count(chore)
            try perform(chore) { [unowned self] in
                work(through: Array(chores.dropFirst()), then: next)
            }
        }
    }

    private func perform(_ chore: Chore, then next: @escaping Agenda.Step) throws {
        switch chore {
        case .addFlow:
            edit {
                $0.flows.append(.fresh)
                $0.webhooks[.bank]?.append(.fresh)
            }
            day.agenda.once({ [unowned self] in !nodes(with: .fresh).isEmpty }) { [unowned self] in
                try day.traffic.begin(using: .fresh)
            }
        case .retireFlow:
            try day.traffic.begin(using: .legacy)
            let unlists = day.chance(percent: 50)
            edit {
                $0.flows.removeAll { $0 == .legacy }
                if unlists { $0.webhooks[.bank]?.removeAll { $0 == .legacy } }
            }
        case .widenWebhook: edit { $0.webhooks[.bank]?.append(day.pick([.otp, .app])) }
        case .narrowWebhook:
            let flow = day.pick(day.traffic.flows)
            edit { $0.webhooks = $0.webhooks.mapValues { $0.filter { $0 != flow } } }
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
            try copyFiles(to: node)
            try reload(node)
            let pause = nodes.count > 1 ? day.seconds(1...120) : 0
            if day.chance(percent: 50) { reread(after: day.seconds(0...pause)) }
            day.agenda.after(pause) { [unowned self] in
                reload(inTurn: Array(nodes.dropFirst()), then: next)
            }
        }
    }

    /// A certificate's renewal hook reloads every node, whatever files its host has.
    private func reread(after seconds: Double) {
        day.agenda.after(seconds) { [unowned self] in
            for node in cluster.numbers where cluster.nodes[node]?.isPaused == false {
                if copies[node] != files { day.count(Self.reread) }
                try reload(node)
            }
        }
    }

    private func reload(_ node: Int) throws {
        guard cluster.isRunning(node) else { return }
        try cluster.reload(node)
        hasReadFiles(node)
    }

    private func hasReadFiles(_ node: Int) {
        day.note("node \(node) reads \(copies[node] == files ? "the current" : "old") files")
        day.findings.noteCauses()
        loaded[node] = copies[node]
        lackingSecrets.remove(node)
    }
}
