import Client
import HTTP
import Journal
import Raft
import Verification

/// What the intake of a data directory holds: callbacks that may be nowhere else.
struct IntakeInspection {
    /// Callbacks that no later record calls done: each has been acknowledged, and may or may not be in the log.
    private(set) var waiting: [Callback] = []
    /// Records that are no callbacks, such as those of a newer version.
    private(set) var unknown = 0
    private(set) var damage: [LogInspection.Damage] = []

    init(
        _ disk: inout some Disk,
        cluster: String,
        node: NodeID
    ) throws(JournalError) {
        let found = try IntakeJournal.recover(
            from: &disk,
            configuration: JournalConfiguration(cluster: cluster, node: node, salt: 0)
        )
        for record in found.records {
            if case .callback(let callback)? = try? Verification.Command(decoding: record.payload) {
                waiting.append(callback)
            } else {
                unknown += 1
            }
        }
        damage = found.damage.map { damaged in
            LogInspection.Damage(
                file: damaged.file,
                offset: damaged.range.lowerBound,
                what: "\(damaged.range.count) bytes are not what was written: callbacks may be lost"
            )
        }
    }
}

extension InspectCommand {
    /// So many callbacks are listed for people; `--json` has all.
    private static let maxListed = 20

    static func lines(_ intake: IntakeInspection?) -> [String] {
        guard let intake else {
            return ["intake     not read: the directory's node and cluster are unknown"]
        }
        let unknown = intake.unknown == 0 ? "" : ", and \(intake.unknown) records of another kind"
        guard !intake.waiting.isEmpty else { return ["intake     no callbacks\(unknown)"] }
        let rows = intake.waiting.prefix(maxListed).map { callback in
            [
                callback.attempt.text, callback.event.name, callback.provider,
                RFC3339.string(milliseconds: callback.origin.receivedAt.milliseconds),
            ]
        }
        var lines = [
            "",
            "intake     \(intake.waiting.count) callbacks that may not be in the log yet\(unknown): "
                + "the node submits them when it runs",
            Terminal.table(["attempt", "event", "provider", "received"], rows, right: []),
        ]
        if intake.waiting.count > maxListed {
            lines.append("and \(intake.waiting.count - maxListed) more: --json lists all")
        }
        return lines
    }

    static func append(_ intake: IntakeInspection, to json: inout JSONText) {
        json.key("intake")
        json.beginArray()
        for callback in intake.waiting {
            json.beginObject()
            json.member("attempt", callback.attempt.text)
            json.member("key", callback.key.text)
            json.member("event", callback.event.name)
            json.member("received", milliseconds: callback.origin.receivedAt.milliseconds)
            json.endObject()
        }
        json.endArray()
    }
}
