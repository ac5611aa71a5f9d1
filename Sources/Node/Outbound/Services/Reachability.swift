package import Raft
package import Replica

/// Whether this node reaches one carrier, webhook receiver or checker, and when to probe it.
///
/// - Only its own real requests or failed connections condemn the service. A response to `HEAD` can only clear it.
/// - A probe repeats only the step that has failed, here or at a peer.
/// - A judgement expires, unless connections keep failing.
package struct Reachability: Sendable {
    package typealias Step = ServiceReport.Step

    package enum Event: Sendable {
        case answered
        case requestFailed(Step)
        /// A failed response that may be a rate limit.
        case maybeLimited
        case slowToConnect
        case probePassed(Step)
        case probeFailed(Step, at: Step)
    }

    /// A late answer still counts, so that a slow service is not unreachable for ever.
    package static let probeTimeout = Duration.seconds(10)
    /// Quick rounds would all meet one rate limit.
    private static let roundIntervalIfLimited = Duration.milliseconds(1200)
    /// How long an answered request shows that this node reaches the service.
    private static let answerLifetime = Duration.seconds(30)
    /// How long the probe after a shared outage has for its response.
    private static let lastProbeTime = Duration.milliseconds(500)
    /// Each judgement in a row lasts twice as long as the last, up to so many times.
    private static let maxDoublings = 4

    /// How long the last round of probes may stay unanswered.
    package var maxWait = Duration.milliseconds(2500)
    /// How long the first judgement lasts.
    package var ejectionTime = Duration.seconds(600)
    /// Real requests in a row.
    private(set) var failedRequests = 0
    /// The earliest step that has failed, and has not passed since.
    private var failedStep: Step?
    /// Set while the service is unreachable.
    private var ejectedUntil: Instant?
    private var ejections = 0
    private var inUseUntil = Instant(nanoseconds: 0)
    private var probes: [Step: ProbeSeries] = [:]
    /// The steps at which peers fail; they need the results of those probes.
    private var askedByPeers: Set<Step> = []

    package init() {}

    package var isUnreachable: Bool { ejectedUntil != nil }
    package var cannotConnect: Bool { fault == .connection }
    /// Something has failed, and the probes have no result yet.
    package var isSuspect: Bool { failedStep != nil && !isUnreachable }
    /// Also true if only the probes for a peer fail.
    package var isFailing: Bool { isUnreachable || probes.values.contains { $0.passes == false } }
    var fault: Step? { isUnreachable ? failedStep : nil }

    func finding(at now: Instant) -> ServiceReport.Finding {
        var finding = ServiceReport.Finding()
        finding.fault = fault
        finding.passes = probes.compactMapValues(\.passes)
        finding.isInUse = failedRequests == 0 && now < inUseUntil
        return finding
    }

    package mutating func record(_ event: Event, at now: Instant) {
        switch event {
        case .answered:
            failedRequests = 0
            inUseUntil = now.advanced(by: Self.answerLifetime)
            probes[.connection]?.passed(at: now)
            // Otherwise the probes that have failed so far would count against the next failed request.
            if !askedByPeers.contains(.response) { probes[.response] = nil }
            clear()
        case .requestFailed(let step):
            failedRequests += 1
            suspect(step, at: now)
        case .maybeLimited:
            failedRequests += 1
            suspect(.response, interval: Self.roundIntervalIfLimited, at: now)
        case .slowToConnect: suspect(.connection, at: now)
        case .probePassed(let step):
            probes[step]?.passed(at: now)
            probes[.connection]?.passed(at: now)
            if step == .response || failedStep == .connection { clear() }
        case .probeFailed(let step, at: let failed):
            probes[step]?.failed()
            if failed == .connection, failedStep == .response { suspect(.connection, at: now) }
        }
        judge(at: now)
    }

    /// Returns the probes to send; `asked` are the steps at which peers fail.
    package mutating func takeProbes(asked: Set<Step>, at now: Instant) -> [Step] {
        askedByPeers = asked
        if let ejectedUntil, ejectedUntil <= now, failedStep == .response {
            self.ejectedUntil = nil
            failedStep = nil
            ejections += 1
        }
        var due: [Step] = []
        for step in Step.allCases {
            guard failedStep == step || asked.contains(step) else {
                probes[step] = nil
                continue
            }
            if probes[step] == nil {
                // A response has needed a connection.
                probes[step] = ProbeSeries(passes: probes[.response]?.passes == true ? true : nil)
                probes[step]?.start(at: now)
            }
            due += repeatElement(step, count: probes[step]?.take(maxWait: maxWait, at: now) ?? 0)
        }
        judge(at: now)
        return due
    }

    /// A peer has begun to reach the service, so an outage may be over.
    ///
    /// If it `wasShared` by all nodes, the judgement expires unless a probe clears it first.
    package mutating func probeSoon(wasShared: Bool, at now: Instant) {
        guard let fault else { return }
        probes[fault]?.start(at: now)
        if wasShared { ejectedUntil = now.advanced(by: Self.lastProbeTime) }
    }

    private mutating func suspect(
        _ step: Step,
        interval: Duration = ProbeSeries.roundInterval,
        at now: Instant
    ) {
        guard failedStep != .connection, failedStep != step else { return }
        failedStep = step
        // A busy service answers another request meanwhile.
        probes[step, default: ProbeSeries()].start(
            at: now.advanced(by: interval),
            interval: interval
        )
    }

    private mutating func judge(at now: Instant) {
        if probes[.connection]?.passes == false { failedStep = .connection }
        // The probes that preceded an expired judgement need not be repeated.
        guard let failedStep, !isUnreachable, probes[failedStep]?.passes == false || ejections > 0
        else { return }
        ejectedUntil = now.advanced(by: ejectionTime * (1 << min(ejections, Self.maxDoublings)))
    }

    private mutating func clear() {
        failedStep = nil
        ejectedUntil = nil
        ejections = 0
    }
}
