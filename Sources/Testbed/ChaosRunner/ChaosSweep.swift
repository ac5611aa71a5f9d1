import Chaos
import Client
import HTTP
import Harness
import Reactor
import Relays

/// When all is over: hears every answer again from every node, and reads what the nodes hold.
final class ChaosSweep {
    private let loop: PollLoop
    private let load: ChaosLoad
    private let requests: ScriptRequests
    private let client: HarnessClient
    private let number: Int
    private let nodes: Int
    private var waiting = 0
    private(set) var replays = 0
    private(set) var unread: [String] = []
    private(set) var views: [[FinalView]] = []

    private static let patience: UInt64 = 12_000_000_000
    /// Requests under way at once, for each node.
    private static let width = 8

    init(
        _ loop: PollLoop,
        _ load: ChaosLoad,
        _ requests: ScriptRequests,
        addresses: [ResolvedAddress]
    ) {
        self.loop = loop
        self.load = load
        self.requests = requests
        nodes = addresses.count
        number = load.addClient("sweep")
        client = HarnessClient(loop, addresses: addresses, limit: ChaosSweep.width)
    }

    func abandon() { client.abandon() }

    // MARK: Replays

    /// Sends again what was acknowledged, to each node: of so many attempts, spread over the run, that
    /// about `limit` requests are made.
    func replay(limit: Int, until isOver: () -> Bool) throws(SystemError) {
        var posts: [[Int]] = Array(repeating: [], count: load.history.scripts.count)
        for exchange in load.history.exchanges {
            guard case .post(let post) = exchange.kind, exchange.goodAnswer != nil,
                !load.history.scripts[exchange.attempt].posts[post].isPoll,
                !posts[exchange.attempt].contains(post)
            else { continue }
            posts[exchange.attempt].append(post)
        }
        let all = load.opened.reduce(0) { $0 + (posts[$1].count + 1) * nodes }
        let stride = max(1, (all + limit - 1) / max(1, limit))
        var tasks: [(attempt: Int, kind: Exchange.Kind, node: Int)] = []
        for (place, attempt) in load.opened.enumerated() where place % stride == 0 {
            for node in 0..<nodes {
                tasks.append((attempt, .open, node))
                for post in posts[attempt] { tasks.append((attempt, .post(post), node)) }
            }
        }
        try each(tasks.count, until: isOver) { place, done in
            self.send(tasks[place].attempt, tasks[place].kind, tasks[place].node, done)
        }
    }

    private func send(
        _ attempt: Int,
        _ kind: Exchange.Kind,
        _ node: Int,
        _ done: @escaping () -> Void
    ) {
        let script = load.history.scripts[attempt]
        let bytes: [UInt8]
        if case .post(let post) = kind {
            bytes = requests.post(post, of: script, node: node)
        } else {
            bytes = requests.open(script, node: node)
        }
        client.send(bytes, to: node, patience: ChaosSweep.patience) {
            [weak self] end, sent, ended in
            guard let self else { return }
            self.load.note(
                self.number,
                attempt,
                node,
                kind,
                end,
                sent,
                ended,
                isReplay: true
            )
            self.replays += 1
            done()
        }
    }

    /// Does things some at a time, until all are done.
    private func each(
        _ count: Int,
        until isOver: () -> Bool,
        _ start: @escaping (Int, @escaping () -> Void) -> Void
    ) throws(SystemError) {
        var next = 0
        func fill() {
            while waiting < ChaosSweep.width * nodes, next < count {
                waiting += 1
                next += 1
                start(next - 1) { [weak self] in self?.waiting -= 1 }
            }
        }
        try loop.run {
            fill()
            return (next == count && waiting == 0) || isOver()
        }
    }

    // MARK: Reading

    /// Reads all that was opened at all nodes.
    func read(until isOver: () -> Bool) throws(SystemError) {
        views = Array(repeating: [], count: load.history.scripts.count)
        try read(load.opened, until: isOver)
    }

    /// Reads those again on which the nodes do not agree.
    ///
    /// - Returns: how many they were.
    func readAgain(until isOver: () -> Bool) throws(SystemError) -> Int {
        let some = load.opened.filter { attempt in
            let views = views[attempt]
            return views.count < nodes
                || views.contains {
                    $0.timeline != views[0].timeline || $0.state != views[0].state
                        || $0.triesLeft != views[0].triesLeft
                }
        }
        for attempt in some { views[attempt] = [] }
        try read(some, until: isOver)
        return some.count
    }

    /// Reads the attempts of a feed that were open or unknown at the last reading.
    func readDecided(in feed: [ObservedItem], until isOver: () -> Bool) throws(SystemError) {
        let decided = Set(feed.map(\.attempt))
        let some = load.history.scripts.filter { script in
            decided.contains(script.name) && views[script.number].allSatisfy { $0.decidedAt == nil }
        }.map(\.number)
        for attempt in some { views[attempt] = [] }
        try read(some, until: isOver)
    }

    private func read(_ attempts: [Int], until isOver: () -> Bool) throws(SystemError) {
        unread = []
        let nodes = self.nodes
        try each(attempts.count * nodes, until: isOver) { place, done in
            self.read(attempts[place / nodes], place % nodes, done)
        }
        for attempt in attempts { views[attempt].sort { $0.node < $1.node } }
    }

    private func read(_ attempt: Int, _ node: Int, _ done: @escaping () -> Void) {
        let name = load.history.scripts[attempt].name
        get(.attempt(name, isLocal: true), node) { [weak self] shown in
            guard let self else { return }
            self.get(.timeline(name, isLocal: true), node) { timeline in
                if let shown, let timeline { self.note(attempt, node, shown, timeline) }
                done()
            }
        }
    }

    private func get<Body>(
        _ endpoint: Endpoint<Body>,
        _ node: Int,
        _ then: @escaping (Reply<Body>?) -> Void
    ) {
        client.send(endpoint, to: node, requests.plain, patience: Self.patience) {
            [weak self] reply, _ in
            if let reply, [200, 404].contains(reply.status) { return then(reply) }
            if let self, self.unread.count < 20 {
                self.unread.append(
                    "node \(node + 1) does not answer \(endpoint.target.prefix { $0 != "?" })"
                )
            }
            then(nil)
        }
    }

    private func note(
        _ attempt: Int,
        _ node: Int,
        _ shown: Reply<Attempt>,
        _ timeline: Reply<Timeline>
    ) {
        let body = load.intern(timeline.response.body)
        var view = FinalView(
            node: load.number(node + 1),
            state: nil,
            decidedAt: nil,
            triesLeft: 0,
            lines: [],
            timeline: body
        )
        if shown.status == 200 {
            guard let attempt = shown.value, let tries = attempt.tries_left else {
                return unread.append("node \(node + 1): an attempt that cannot be read")
            }
            view.state = attempt.state
            view.triesLeft = tries
            view.decidedAt = attempt.outcome?.index
        }
        if let known = views[attempt].first(where: { $0.timeline == body }) {
            // The same bytes say the same.
            view.lines = known.lines
        } else if timeline.status == 200 {
            guard let read = timeline.value else {
                return unread.append("node \(node + 1): a timeline that cannot be read")
            }
            view.lines = read.entries.map { entry in
                FinalView.Line(
                    index: entry.index,
                    key: entry.key,
                    event: entry.event ?? "",
                    disposition: entry.disposition.flatMap { Disposition(rawValue: $0) },
                    before: entry.state_before ?? "",
                    after: entry.state_after ?? ""
                )
            }
        }
        views[attempt].append(view)
    }
}
