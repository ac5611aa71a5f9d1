@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Replica
import Verification

/// Plays the faults of one node's disk, each of which the node must get over by itself.
final class StorageFaults {
    /// Several rounds of the scrub, since other events may restart the node.
    private static let repairSeconds = 300.0
    /// The peers learn within so long that a node has room again.
    private static let noticeSeconds = 2.0

    private unowned let day: Day
    /// By node.
    private var faults: [Int: DayWorld.Event] = [:] { willSet { day.findings.noteCauses() } }
    private var fullDisks = Spans()
    private var replicas: Cluster { day.cluster.replicas }

    init(_ day: Day) { self.day = day }

    func start() {
        let findings = day.findings
        findings.allowAboutNode(["node_behind"]) { [unowned self] in faults[$0] != nil }
        findings.allowAboutNode(["node_unhealthy", "log_incomplete"]) { [unowned self] in
            faults[$0] == .flippedBit
        }
        // A node that cannot store the log does not learn that its queued callbacks have committed.
        findings.allowAboutNode(["disk_full", "running_out", "callbacks_queued"]) {
            [unowned self] in
            faults[$0] == .fullDisk
        }
        // Without a cache, such a node applies the log slowly. No finding names slow reads, and no leader moves for them.
        findings.allowAboutNode(["callbacks_queued"]) { [unowned self] in faults[$0] == .slowReads }
        findings.allow(["dials_waiting"]) { [unowned self] _ in leaderReadsSlowly }
        // A leader with a full or corrupt disk gives way.
        findings.allow(["no_leader"]) { [unowned self] _ in
            faults.values.contains { $0 != .slowReads }
        }
    }

    var leaderReadsSlowly: Bool { day.cluster.leaders.contains { faults[$0] == .slowReads } }

    /// Whether a 507 can be true.
    var hasFullDisk: Bool {
        fullDisks.overlap(day.agenda.now - Self.noticeSeconds...day.agenda.now)
    }

    /// A node has one fault at a time, and the cluster one corrupt file, because nothing repairs a majority's.
    func canPlay(_ event: DayWorld.Event, at node: Int) -> Bool {
        guard faults[node] == nil else { return false }
        return event != .flippedBit
            || !faults.values.contains(event) && !sealedFiles(of: node).isEmpty
    }

    /// The day counts a fault only if the node has run into it.
    func play(_ event: DayWorld.Event, at node: Int, then next: @escaping Agenda.Step) throws {
        faults[node] = event
        let logLength = try day.cluster.log(node).utf8.count
        let loads = loadCount(at: node)
        let end: Agenda.Step = { [unowned self] in
            let log = String(
                decoding: try day.cluster.log(node).utf8.dropFirst(logLength),
                as: UTF8.self
            )
            let wasMet =
                switch event {
                case .slowReads: loadCount(at: node) > loads
                case .fullDisk: log.contains("no space left")
                default: log.contains("corrupt")
                }
            if wasMet { day.count(event) }
            day.agenda.once({ [unowned self] in day.cluster.nodes[node]?.readiness.status == 200 })
            {
                [unowned self] in
                faults[node] = nil
                fullDisks.follow(faults.values.contains(.fullDisk), at: day.agenda.now)
                try next()
            }
        }
        switch event {
        case .slowReads: slowDownReads(at: node, then: end)
        case .fullDisk: fillDisk(of: node, then: end)
        default: try flipBit(at: node, then: end)
        }
    }

    private func loadCount(at node: Int) -> UInt64 {
        replicas.look(node - 1) { $0.machine.loadCount } ?? 0
    }

    private func slowDownReads(at node: Int, then next: @escaping Agenda.Step) {
        replicas.members[node - 1].readTime = .milliseconds(day.pick([20, 100, 400]))
        day.agenda.after(day.seconds(20...90)) { [unowned self] in
            replicas.members[node - 1].readTime = .zero
            try next()
        }
    }

    private func fillDisk(of node: Int, then next: @escaping Agenda.Step) {
        fullDisks.follow(true, at: day.agenda.now)
        replicas.members[node - 1].disk.isFull = true
        day.agenda.after(day.seconds(30...120)) { [unowned self] in
            replicas.members[node - 1].disk.isFull = false
            try next()
        }
    }

    private func flipBit(at node: Int, then next: @escaping Agenda.Step) throws {
        let name = day.pick(sealedFiles(of: node))
        let bytes = replicas.members[node - 1].disk.files[name, default: []]
        // Nothing reads the zeros with which a file is padded.
        let offset = day.pick(bytes.indices.filter { bytes[$0] != 0 })
        try replicas.members[node - 1].disk.flip(name, at: offset)
        let corrupt = bytes[offset] ^ 1
        day.note("a bit flips in \(name) of node \(node), at \(offset)")
        let deadline = day.agenda.now + Self.repairSeconds
        let isRepaired = { [unowned self] in
            replicas.members[node - 1].disk.files[name]?.dropFirst(offset).first != corrupt
                && replicas.look(node - 1) { $0.condition == .healthy && $0.missingEntries == 0 }
                    == true
        }
        day.agenda.once({ [unowned self] in isRepaired() || deadline < day.agenda.now }) {
            [unowned self] in
            day.expect(isRepaired(), .stepsEnd, "node \(node) has not repaired \(name)")
            try next()
        }
    }

    /// Corruption of the log's last batch looks like a torn write, so the segments that are in use stay whole.
    private func sealedFiles(of node: Int) -> [String] {
        let names = replicas.members[node - 1].disk.files.keys.sorted().filter {
            !$0.hasPrefix("damaged-")
        }
        return names.filter { $0.hasSuffix(".seg") }.dropLast(2)
            + names.filter { $0.hasSuffix(".run") || $0.hasPrefix("INDEX-") }
    }
}
