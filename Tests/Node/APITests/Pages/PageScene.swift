@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// Three whole nodes with a carrier, two webhooks and Prometheus, and the traffic and faults that a scenario schedules.
///
/// All times are in seconds since the event's start, so those of earlier traffic are negative.
final class PageScene {
    /// What becomes of an attempt that is opened.
    enum Caller {
        /// The person calls in, or is called, and enters the code so many seconds later.
        case callsIn(after: Double), answers(after: Double)
        /// The call is placed, and ends with this status so many seconds later.
        case ends(String, after: Double)
        /// Nobody calls in.
        case staysAway

        static let healthy = Caller.answers(after: 3)
        /// The call connects, and the platform then reports a fault.
        static let fails = Caller.ends("failed", after: 3)

        fileprivate var isDialled: Bool {
            switch self {
            case .answers, .ends: true
            case .callsIn, .staysAway: false
            }
        }
    }

    private static let code = "482913"

    let cluster: VirtualCluster
    private let agenda: Agenda
    private var steps: [(at: Double, step: Agenda.Step)] = []
    private var callers: [Caller] = []

    init() throws {
        // Slow timers make idle hours cheap, and a second does not matter to a page.
        cluster = try VirtualCluster(
            nodes: 3,
            timers: "heartbeat_ms: 1000, election_timeout_ms: 4000"
        )
        cluster.replicas.timerSlack = .milliseconds(200)
        agenda = Agenda(cluster)
        try cluster.configure([cluster.carrier(nil)], "max_calls_per_hour: 100000,", rate: 1)
        try cluster.configureWebhook("flows: ['main', 'busy', 'quiet']")
        let secret = "whsec_" + String(repeating: "bcda", count: 8)
        try cluster.edit(cluster.secretsFile) {
            $0.replacingFirst("webhooks: {", with: "webhooks: { idle: { secrets: ['\(secret)'] },")
        }
        for node in cluster.numbers {
            try cluster.edit(cluster.configuration(of: node)) {
                let flows = ["main", "busy", "quiet", "unused"].map {
                    "\($0): { kind: 'code', grace: 0 },"
                }
                return String($0.prefix(upTo: $0.ranges(of: "flows: {")[0].upperBound))
                    .replacingFirst(
                        "webhooks: {",
                        with: "webhooks: { idle: { url: 'http://127.0.0.1:3/', flows: ['unused'] },"
                    ) + flows.joined() + "}}"
            }
        }
        cluster.receiver.answer(200)
        cluster.carriers[0].handle = { [unowned self] in ring($0) }
    }

    // MARK: Scheduling

    func at(_ time: Double, _ step: @escaping Agenda.Step) { steps.append((time, step)) }

    /// Runs `step` at even gaps, with the number of the run.
    func every(_ gap: Double, in span: Range<Double>, _ step: @escaping (Int) throws -> Void) {
        let times = stride(from: span.lowerBound, to: span.upperBound, by: gap)
        for (number, time) in times.enumerated() { at(time) { try step(number) } }
    }

    func traffic(
        every gap: Double,
        in span: Range<Double>,
        _ caller: Caller = .healthy,
        flow: String = "main"
    ) {
        every(gap, in: span) { [unowned self] _ in try open(caller, flow: flow) }
    }

    /// Healthy traffic for the ten successes before the event, and from the repair on.
    func healthyTraffic(every gap: Double, around event: Range<Double>) {
        // "Overdue" is ten minutes at most, so slow traffic needs no more than that.
        let earlier = Double(Int(min(11 * gap, 600 + 2 * gap) / gap)) * gap
        traffic(every: gap, in: event.lowerBound - earlier..<event.lowerBound)
        traffic(every: gap, in: event.upperBound..<event.upperBound + 180)
    }

    func fault(
        _ failure: VirtualService.Failure,
        of service: VirtualService,
        in span: Range<Double>
    ) {
        at(span.lowerBound) { service.faults = [.init(failure: failure)] }
        at(span.upperBound) { service.faults = [] }
    }

    /// The receiver asks for a pause at its first request.
    func retryAfter(seconds: Int) {
        at(0) { [cluster] in
            cluster.receiver.handle = {
                $0.answer(429, headers: [("Retry-After", "\(seconds)")])
                cluster.receiver.answer(200)
            }
        }
    }

    func reconfigure(at time: Double, replacing old: String, with new: String) {
        at(time) { [cluster] in
            for node in cluster.numbers {
                try cluster.edit(cluster.configuration(of: node)) { $0.replacing(old, with: new) }
                try cluster.reload(node)
            }
        }
    }

    func restartInTurn(from time: Double) {
        for node in cluster.numbers {
            let start = time + Double(node - 1) * 60
            at(start) { [cluster] in cluster.nodes[node]?.beginStopping() }
            at(start + 20) { [cluster] in try cluster.start(node) }
        }
    }

    // MARK: Requests

    /// The nodes take the opens in turn; `authorization` is the header's value, if that is not the backend's token.
    func open(
        _ caller: Caller,
        flow: String = "main",
        subject: String? = nil,
        number: String? = nil,
        authorization: String?? = .none
    ) throws {
        let id = callers.count
        callers.append(caller)
        let dial =
            caller.isDialled ? #","dial":{"to":"\#(number ?? "+1500\(5_000_000 + id)")"}"# : ""
        let body =
            #"{"flow":"\#(flow)","subject":"\#(subject ?? "s\(id)")","challenge":{"digits":"\#(Self.code)"}\#(dial)}"#
        let value = authorization ?? "Bearer \(cluster.document.tokens.ingest)"
        let headers = value.map { [("Authorization", $0)] } ?? []
        let request = Wire.request(
            "PUT",
            "/v1/attempts/va_\(id)",
            token: nil,
            headers: headers,
            body: body
        )
        try agenda.send(request, to: listener(for: id)) { [unowned self] response in
            guard response?.status == 201, case .callsIn(let delay) = caller else { return }
            agenda.after(delay) { [unowned self] in try answer(id, at: "", entersCodeAfter: 0) }
        }
    }

    private func listener(for id: Int) -> Int {
        let listening = cluster.numbers.filter { cluster.nodes[$0]?.isListening == true }
        return listening[id % listening.count]
    }

    private func ring(_ dial: VirtualService.Exchange) {
        let url = dial.fields["Url"] ?? ""
        guard let id = url.part(after: "/va_", before: "?").flatMap({ Int($0) }) else { return }
        dial.answer(201, #"{"sid":"CA\#(id)"}"#)
        let query = String(Phone.query(of: url).prefix { $0 != "#" })
        agenda.after(1) { [unowned self] in
            switch callers[id] {
            case .answers(let delay): try answer(id, at: query, entersCodeAfter: delay - 1)
            case .ends(let status, let delay):
                try report("ringing", of: id, at: query)
                agenda.after(delay - 1) { [unowned self] in try report(status, of: id, at: query) }
            case .callsIn, .staysAway: break
            }
        }
    }

    private func answer(_ id: Int, at query: String, entersCodeAfter delay: Double) throws {
        try post(query, [:], of: id) { [unowned self] in
            agenda.after(delay) { [unowned self] in
                try post("?step=1", ["Digits": Self.code], of: id)
            }
        }
    }

    private func report(_ status: String, of id: Int, at query: String) throws {
        try post(query, ["CallStatus": status, "CallbackSource": "call-progress-events"], of: id)
    }

    private func post(
        _ query: String,
        _ fields: [String: String],
        of id: Int,
        then next: @escaping Agenda.Step = {}
    ) throws {
        let node = listener(for: id)
        let phone = Phone(cluster, "va_\(id)", call: "CA\(id)", at: node)
        try agenda.send(phone.request(query, fields), to: node) { _ in try next() }
    }

    // MARK: Playing

    /// Plays until `end`, and returns the pages in minutes since the event's start.
    func play(until end: Double) throws -> (
        pages: [VirtualPrometheus.Page], criticalFindings: Set<String>
    ) {
        try cluster.startAll()
        try agenda.run(for: 20)
        let prometheus = try VirtualPrometheus(cluster, agenda)
        // Prometheus must have seen the counters before they move.
        let lead = 2 * VirtualPrometheus.intervalSeconds - min(0, steps.map(\.at).min() ?? 0)
        let zero = agenda.now + lead
        for (time, step) in steps { agenda.after(lead + time, step) }
        try agenda.run(for: lead + end)
        let pages = try prometheus.pages().map {
            VirtualPrometheus.Page(
                alert: $0.alert,
                start: ($0.start - zero) / 60,
                end: ($0.end - zero) / 60
            )
        }
        return (pages, prometheus.criticalFindings)
    }
}
