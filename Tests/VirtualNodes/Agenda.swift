@testable import TestSupport
import HTTP
import Raft

/// Lets many people use a virtual cluster at once: nobody blocks, and each says what happens next.
final class Agenda {
    typealias Step = () throws -> Void

    private struct Pending {
        let request: String
        let connection: VirtualConnection
        let node: Int
        let process: VirtualNode
        let deadline: Double
        let resume: (Response?) throws -> Void
    }

    /// Twilio's.
    private static let timeoutSeconds = 15.0
    private static let busyStepSeconds = 0.02
    private static let idleStepSeconds = 0.25

    /// Runs between the nodes' turns, and must not change them.
    var leadersChanged: () -> Void = {}
    private let cluster: VirtualCluster
    /// The latest first.
    private var steps: [(at: Double, step: Step)] = []
    private var pending: [Pending] = []
    private var leaders: [Int] = []

    init(_ cluster: VirtualCluster) { self.cluster = cluster }

    /// In seconds, like all times of a day.
    var now: Double { Double(cluster.replicas.now.nanoseconds) / 1e9 }

    func after(_ seconds: Double, _ step: @escaping Step) {
        let time = now + seconds
        steps.insert((time, step), at: steps.lastIndex { $0.at > time }.map { $0 + 1 } ?? 0)
    }

    func every(_ seconds: Double, _ step: @escaping Step) {
        after(seconds) { [unowned self] in
            try step()
            every(seconds, step)
        }
    }

    func once(_ condition: @escaping () -> Bool, _ step: @escaping Step) {
        after(Self.idleStepSeconds) { [unowned self] in
            if condition() { try step() } else { once(condition, step) }
        }
    }

    /// `resume` gets `nil` if the connection is refused, breaks or times out.
    func send(_ request: String, to node: Int, resume: @escaping (Response?) throws -> Void) throws
    {
        guard let process = cluster.nodes[node], process.isListening else { return try resume(nil) }
        guard !process.isPaused else {
            return once({ !process.isPaused }) { [unowned self] in
                try send(request, to: node, resume: resume)
            }
        }
        let connection = VirtualConnection(to: process, cluster.replicas)
        try connection.send(request)
        if let response = connection.takeResponse() { return try resume(response) }
        pending.append(
            Pending(
                request: request,
                connection: connection,
                node: node,
                process: process,
                deadline: now + Self.timeoutSeconds,
                resume: resume
            )
        )
    }

    /// The requests that a node has not answered for so long.
    func requests(waitingAt node: Int, forOver seconds: Double) -> [String] {
        pending.filter { $0.node == node && $0.deadline - Self.timeoutSeconds + seconds < now }
            .map(\.request)
    }

    func run(for seconds: Double, orUntil isDone: () -> Bool = { false }) throws {
        let end = now + seconds
        while now < end, !isDone() {
            let idle = min(Self.idleStepSeconds, (steps.last?.at ?? end) - now)
            let seconds = max(Self.busyStepSeconds, pending.isEmpty ? idle : 0)
            cluster.replicas.run(atMost: .seconds(seconds)) {
                watchLeaders()
                return false
            }
            try takeResponses()
            while let next = steps.last, next.at <= now {
                steps.removeLast()
                try next.step()
            }
        }
    }

    private func watchLeaders() {
        let current = cluster.leaders
        if exchange(&leaders, with: current) != current { leadersChanged() }
    }

    private func takeResponses() throws {
        for request in exchange(&pending, with: []) {
            if let response = request.connection.takeResponse() {
                try request.resume(response)
            } else if cluster.nodes[request.node] !== request.process {
                try request.resume(nil)
            } else if request.deadline <= now {
                request.connection.resetWhenClosed()
                try request.resume(nil)
            } else {
                pending.append(request)
            }
        }
    }
}
