import Client
import Relays

/// The result of `verdict regions --capacity`; its members are those of `--json`.
struct CapacityReport: Encodable {
    static let headings = [
        "sustained", "offered/s", "completed/s", "in time", "ring p99", "delivery p99", "refused",
        "processor", "nodes", "benchmark",
    ]
    private static let maxFaults = 20
    private static let sharedAdvice =
        " Other programs kept the processor busy, which may have lowered the result; repeat the run on an idle machine."

    let matrix, command: String
    let service_ms: Int
    /// The settings that the nodes ran with.
    let limits: String
    /// 0 if no rate was sustained.
    let verifications_per_second: Int
    /// From the lowest rate that was not sustained; absent if there is none.
    let limited_by: String?
    let explanation: String
    /// By rate.
    let steps: [CapacityStep]
    let wrong: Int
    /// The first of the `wrong` calls, a sentence each.
    let faults: [String]

    init(
        _ settings: RegionRun.Settings,
        serviceMilliseconds: Int,
        limits: String,
        _ steps: [CapacityStep],
        faults: [String]
    ) {
        (matrix, command) = (settings.matrix.name, settings.command)
        (service_ms, self.limits) = (serviceMilliseconds, limits)
        (wrong, self.faults) = (faults.count, Array(faults.prefix(Self.maxFaults)))
        self.steps = steps.sorted { $0.offered_per_second < $1.offered_per_second }
        verifications_per_second = self.steps.last(where: \.sustained)?.offered_per_second ?? 0
        let failed = self.steps.first { !$0.sustained }
        limited_by = failed?.limit
        explanation =
            failed.map {
                "Limited by the \($0.limit ?? ""): at \($0.offered_per_second) a second, "
                    + "\($0.symptom ?? ""); \($0.processor.text)."
                    + ($0.processor.isShared ? Self.sharedAdvice : "")
            } ?? "Every offered rate was sustained, so the limit is higher."
    }

    var result: String {
        wrong > 0
            ? "\(wrong) calls rang twice or got a wrong outcome."
            : verifications_per_second == 0
                ? "No offered rate was sustained."
                : "Sustained \(verifications_per_second) verifications a second."
    }

    var notes: [String] {
        [
            "in time: verified calls that rang within 3 s of the open, and were delivered within 3 s of the entry",
            "sustained: 99 % were in time, and no queue grew",
            "the carrier, the checker and the receiver respond in \(service_ms) ms",
            "limits: \(limits)",
        ]
    }

    var rows: [[String]] {
        steps.map { step in
            let use = step.processor
            let rates = [step.offered_per_second, step.completed_per_second].map { "\($0)" }
            let times = [step.ring_p99_ms, step.delivery_p99_ms].map(CapacityStep.text)
            let shares = [use.busy_percent, use.nodes_percent, use.benchmark_percent].map {
                "\($0) %"
            }
            let cells = [
                [step.limit.map { "no: \($0)" } ?? "yes"], rates, [step.inTimeText], times,
                ["\(step.refused_429 + step.refused_503)"], shares,
            ]
            return Array(cells.joined())
        }
    }

    var text: String {
        let table = Terminal.table(Self.headings, rows, right: Set(1..<Self.headings.count))
        let title = "\(matrix): dialled verifications at rising rates\n"
        return [[title, table], notes, [""], faults, [result, explanation]].joined()
            .joined(separator: "\n")
    }
}
