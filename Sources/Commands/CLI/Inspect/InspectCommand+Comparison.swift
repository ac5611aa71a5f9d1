import Client
import HTTP
import Journal
import Raft
import Reactor
import Store
import Text
import Verification

/// `verdict inspect --compare`: which attempts two states do not say the same of.
extension InspectCommand {
    /// Compares what a directory keeps of a state that differed, or its state if it keeps none, with another's state.
    static func compare(
        _ directory: String,
        with other: String,
        asJSON: Bool
    ) throws(CommandFailure) -> ExitStatus {
        let comparison: StateComparison
        var first = directory
        do {
            var one = try FileDisk(directory: directory, opensAnew: true)
            var two = try FileDisk(directory: other, opensAnew: true)
            try requireCheckpoint(on: &two, in: other)
            if var kept = try KeptStateView(of: one) {
                let entry = kept.entry.map { " at entry \($0.index)" } ?? ""
                first += ", as it was when it diverged\(entry)"
                comparison = try StateComparison(&kept, &two)
            } else {
                try requireCheckpoint(on: &one, in: directory)
                comparison = try StateComparison(&one, &two)
            }
        } catch {
            throw CommandFailure(wrapping: error, prefix: "\(directory) and \(other): ")
        }
        Terminal.print(asJSON ? document(comparison) : text(comparison, first, other))
        return comparison.count == 0 ? .done : .no
    }

    private static func requireCheckpoint(on disk: inout FileDisk, in directory: String) throws {
        guard try !disk.list().contains(RunName.manifest) else { return }
        throw CommandFailure(
            .no,
            "\(directory) has no checkpoint to compare; run verdict backup --node N to create one"
        )
    }

    private static func text(
        _ comparison: StateComparison,
        _ one: String,
        _ other: String
    ) -> String {
        var lines = [
            "one        \(one)", "other      \(other)",
            "compared   as of entry \(comparison.through.number), which both include: "
                + "\(comparison.attempts) attempts are in both, \(comparison.count) differ",
        ]
        if !comparison.differences.isEmpty {
            let rows = comparison.differences.map {
                ["\($0.attempt)", "\($0.from.number)", shown($0.one), shown($0.other)]
            }
            let headings = ["attempt", "from entry", "one", "other"]
            lines += ["", Terminal.table(headings, rows, right: [1])]
        }
        let rest = comparison.count - comparison.differences.count
        if rest > 0 { lines.append("and \(rest) more") }
        return lines.joined(separator: "\n")
    }

    private static func shown(_ sketch: AttemptSketch?) -> String {
        guard let sketch else { return "not there" }
        guard let state = sketch.state else { return "details removed" }
        let lines = sketch.lines.map { ", \($0.count) lines" } ?? ""
        return state.name + (sketch.decidedAt.map { " at \($0.number)" } ?? "") + lines
    }

    private static func document(_ comparison: StateComparison) -> String {
        var json = JSONText()
        json.beginObject()
        json.member("through", comparison.through.number)
        json.member("attempts", comparison.attempts)
        json.member("differ", comparison.count)
        json.key("differences")
        json.beginArray()
        for difference in comparison.differences {
            json.beginObject()
            json.member("attempt", difference.attempt.text)
            json.member("from", difference.from.number)
            append(difference.one, as: "one", to: &json)
            append(difference.other, as: "other", to: &json)
            json.endObject()
        }
        json.endArray()
        json.endObject()
        return String(bounded: json.bytes)
    }

    private static func append(_ sketch: AttemptSketch?, as name: String, to json: inout JSONText) {
        json.key(name)
        guard let sketch, let state = sketch.state else {
            json.null()
            return
        }
        json.beginObject()
        json.member("state", state.name)
        json.member("decided_at", sketch.decidedAt?.number ?? 0)
        json.member("lines", sketch.lines?.count ?? 0)
        json.endObject()
    }
}
