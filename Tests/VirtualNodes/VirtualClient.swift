import API
import Outbound
import Raft
import Testing

/// One node's connections to a `VirtualService`.
final class VirtualClient: ServiceClient {
    private struct Job {
        /// Nil for a probe.
        let id: UInt64?
        let exchange: VirtualService.Exchange
        let deadline: Instant
        var hasRequest = true

        var connects: Bool { exchange.failure?.arrives ?? true }
    }

    let monitor: ServiceMonitor
    private let service: VirtualService
    private let limits: Service.Limits
    private let node: Int
    private var jobs: [Job] = []
    private var results: [(id: UInt64, result: OutboundResult)] = []

    init(_ settings: Service, to service: VirtualService, from node: Int) {
        (self.service, limits, self.node) = (service, settings.limits, node)
        monitor = ServiceMonitor(settings.origin, limits: limits)
    }

    var canSend: Bool { jobs.count { $0.id != nil } < limits.connections }
    var hasResults: Bool { !results.isEmpty }
    var connectingSince: Instant? { jobs.first { $0.id != nil && !$0.connects }?.exchange.sentAt }

    /// When a socket would wake the node.
    var nextEventAt: Instant {
        jobs.isEmpty
            ? .distantFuture : jobs.reduce(.distantFuture) { min($0, $1.exchange.ending?.at ?? $0) }
    }

    func send(_ request: OutboundRequest, id: UInt64, at now: Instant, until end: Instant?) {
        if !canSend { Issue.record("node \(node) exceeds \(limits.connections) connections") }
        start(request, id: id, at: now, until: end ?? now.advanced(by: limits.time))
    }

    func probe(_ request: OutboundRequest?, at now: Instant, until end: Instant) {
        if let request { return start(request, id: nil, at: now, until: end) }
        let exchange = VirtualService.Exchange(OutboundRequest("", ""), from: node, at: now)
        jobs.append(Job(id: nil, exchange: exchange, deadline: end, hasRequest: false))
        service.connect(exchange)
    }

    func takeResults() -> [(id: UInt64, result: OutboundResult)] { exchange(&results, with: []) }

    func cancelAll() { (jobs, results) = (jobs.filter { $0.id == nil }, []) }

    func takeEvents(at now: Instant) {
        finish(at: now) { $0.exchange.ending.flatMap { $0.at <= now ? $0.result : nil } }
    }

    func expire(at now: Instant) {
        finish(at: now) {
            guard $0.deadline <= now else { return nil }
            return .failed(
                .init(reason: "timed out", mayHaveBeenSent: $0.connects, isTimeout: true)
            )
        }
    }

    private func start(_ request: OutboundRequest, id: UInt64?, at now: Instant, until end: Instant)
    {
        let job = Job(id: id, exchange: .init(request, from: node, at: now), deadline: end)
        jobs.append(job)
        service.receive(job.exchange, isProbe: id == nil)
    }

    private func finish(at now: Instant, _ result: (Job) -> OutboundResult?) {
        guard !jobs.isEmpty else { return }
        jobs.removeAll { job in
            guard let result = result(job) else { return false }
            if let id = job.id {
                results.append((id, result))
                monitor.requestEnded(result, at: now)
            } else {
                monitor.probeEnded(result, hadRequest: job.hasRequest, at: now)
            }
            return true
        }
    }
}
