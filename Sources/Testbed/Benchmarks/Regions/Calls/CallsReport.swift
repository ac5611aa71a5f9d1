import Chaos
import Client

/// The result of `verdict regions --calls`; its members are those of `--json`.
struct CallsReport: Encodable {
    struct Row: Encodable {
        let loss, region: String
        let asked, rung, verified, delivered, asked_again, longest_wait_ms, lost: Int
        /// Only for the loss `flaky`.
        var affected, failed_requests: Int?
        /// One sentence for each lost call.
        let faults: [String]

        init(_ loss: RegionLoss, of region: String, _ stories: [CallStory]) {
            (self.loss, self.region, asked) = (loss.rawValue, region, stories.count)
            rung = stories.count { $0.rings > 0 }
            verified = stories.count(where: \.hasPassed)
            delivered = stories.count { $0.outcome != nil }
            let ends = stories.compactMap(\.end)
            asked_again = ends.count { $0.entries > 1 }
            longest_wait_ms = Int((ends.map(\.longestWait).max() ?? .zero) / .milliseconds(1))
            faults = stories.compactMap { story in
                let seconds = Int((story.askedAt / .seconds(1)).rounded())
                let time = "\(abs(seconds)) s \(seconds < 0 ? "before" : "after") the loss"
                return story.fault(in: loss).map { "\(story.attempt), asked for \(time), \($0)" }
            }
            lost = faults.count
            guard loss == .flaky else { return }
            affected = stories.count(where: \.isAffected)
            failed_requests = stories.reduce(0) { $0 + $1.failedRequests }
        }

        fileprivate var cells: [String] {
            [loss, region] + [asked, rung, verified, delivered, asked_again].map(String.init)
                + ["\(longest_wait_ms / 1000).\(longest_wait_ms % 1000 / 100) s", "\(lost)"]
        }
    }

    private static let headings = [
        "loss", "region", "asked", "rung", "verified", "delivered", "asked again", "longest wait",
        "lost",
    ]
    private static let legend = [
        "asked again: callers who had to enter the code more than once",
        "longest wait: from picking up or entering the code, until the next prompt or the target",
    ]
    private static let maxFaultsShown = 5

    let matrix: String
    let command: String
    let losses: [Row]

    var lost: Int { losses.reduce(0) { $0 + $1.lost } }

    private var result: String {
        let asked = losses.reduce(0) { $0 + $1.asked }
        // Such a dial may have placed a call, so Verdict must not repeat it.
        let unrung = losses.filter { $0.affected != nil }.reduce(0) { $0 + $1.asked - $1.rung }
        let exception = unrung == 0 ? "" : ", apart from \(unrung) whose dial the carrier failed"
        return lost == 0
            ? "None of \(asked) calls was lost\(exception)." : "Lost \(lost) of \(asked) calls."
    }

    private var notes: [String] {
        Self.legend
            + losses.compactMap { row in
                row.affected.map {
                    "flaky: \(row.failed_requests ?? 0) requests failed, and \($0) calls were affected (not rung, asked again, or over 2 s late)"
                }
            }
    }

    private var examples: [String] {
        losses.flatMap { row in
            row.faults.prefix(Self.maxFaultsShown).map { "\(row.loss): \($0)" }
        }
    }

    var text: String {
        let table = Terminal.table(
            Self.headings,
            losses.map(\.cells),
            right: Set(2..<Self.headings.count)
        )
        let title = "\(matrix): dialled calls while the leader's region is lost\n"
        return [[title, table], notes, [""], examples, [result]].joined()
            .joined(separator: "\n")
    }

    var page: String {
        ReportHTML.page(
            title: "Verdict's calls across regions: \(matrix)",
            command: command,
            body: """
                <header><h1>\(ChaosReport.escaped(matrix))</h1><span class="badge \(lost == 0 ? "good" : "bad")">\(result)</span>
                <p>Dialled calls in every region while the leader's region is lost. The platform has one timeout,
                one fallback URL and no other retry.</p></header>
                \(ReportHTML.table(Self.headings, losses.map(\.cells), textColumns: 2))
                <p class="legend">\(notes.joined(separator: "<br>"))</p>
                \(examples.map { "<p class=\"no\">\(ChaosReport.escaped($0))</p>" }.joined())
                """
        )
    }
}
