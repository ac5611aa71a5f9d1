import Configuration
import HTTP
import Text
import Verification

/// A subject in URLs and in responses.
enum Subject {
    private static let badLength = Problem.invalid(
        field: "subject",
        "must have 1 to \(BodyLimits.subjectLength) bytes"
    )

    /// Decodes a path's segment, in which a plus sign stands for itself.
    static func text(inPath encoded: String) throws(Problem) -> String {
        guard encoded.utf8.count <= 3 * BodyLimits.subjectLength else { throw badLength }
        let bytes: [UInt8]
        do throws(FormError) { bytes = try PercentDecoding.decode(encoded.utf8) } catch {
            throw .invalid(field: "subject", error.description)
        }
        return try text(bytes[...])
    }

    /// Refuses invalid UTF-8, since repairing it would name another subject.
    static func text(_ bytes: ArraySlice<UInt8>) throws(Problem) -> String {
        guard (1...BodyLimits.subjectLength).contains(bytes.count) else { throw badLength }
        guard let text = String(boundedIfUTF8: bytes) else {
            throw .invalid(field: "subject", "must be UTF-8")
        }
        return text
    }

    static func body(
        _ subject: String,
        _ view: SubjectView,
        attemptLimits: [(flow: String, until: LogTime)],
        liftsFraudLock: Bool
    ) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("subject", subject)
        json.member("failures", view.failures)
        json.member("locked", view.isLocked)
        if let end = view.lockedUntil {
            json.member("locked_until", milliseconds: end.milliseconds)
        }
        if view.isLocked {
            json.key("locks")
            json.beginArray()
            for lock in view.locks { write(lock, to: &json) }
            json.endArray()
        }
        if !view.flowFailures.isEmpty {
            json.key("failures_by_flow")
            json.beginObject()
            for (flow, count) in view.flowFailures { json.member(flow, count) }
            json.endObject()
        }
        if liftsFraudLock { json.member("fraud_lock_lifted", true) }
        if !attemptLimits.isEmpty {
            json.key("attempt_limits")
            json.beginArray()
            for limit in attemptLimits {
                json.beginObject()
                json.member("flow", limit.flow)
                json.member("until", milliseconds: limit.until.milliseconds)
                json.endObject()
            }
            json.endArray()
        }
        if let end = view.dialLimitUntil {
            json.member("dial_limit_until", milliseconds: end.milliseconds)
        }
        json.endObject()
        return json.bytes
    }

    private static func write(_ lock: SubjectLock, to json: inout JSONText) {
        json.beginObject()
        json.member("reason", lock.cause == .fraud ? DigitsCheck.fraud.name : "failures")
        if case .failures(let flow) = lock.cause { json.member("flow", flow) }
        if let end = lock.endsAt { json.member("until", milliseconds: end.milliseconds) }
        json.endObject()
    }
}

/// Refused opens name the limit, and when it ends.
extension Problem {
    init(_ lock: SubjectLock, at time: LogTime) {
        let cause =
            switch lock.cause {
            case .sharedFailures: "has had too many wrong codes in a row (subjects.max_failures)"
            case .failures(let flow):
                "has had too many wrong codes in a row (flows.\(flow).max_failures)"
            case .fraud: "is locked after a fraud report (fraud_lock_seconds)"
            }
        let end = lock.endsAt.map {
            "the lock ends at \(RFC3339.string(milliseconds: $0.milliseconds)), or"
        }
        self.init(
            .subjectLocked,
            "the subject \(cause); \(end ?? "the lock ends only") when an operator unlocks it"
        )
        lockedUntil = lock.endsAt?.milliseconds
        retryAfter = lock.endsAt?.seconds(after: time)
    }

    init(_ window: FlowLimits.Window, endingAt end: LogTime, at time: LogTime) {
        self.init(
            .attemptLimit,
            "the flow's max_attempts allows a subject \(window.count) attempts in \(window.seconds) seconds; "
                + "the next one can be opened at \(RFC3339.string(milliseconds: end.milliseconds))"
        )
        (limit, retryAfter) = (Int(window.count), end.seconds(after: time))
    }
}

extension LogTime {
    /// Rounded up, and at least 1.
    func seconds(after time: LogTime) -> UInt32 {
        max(1, UInt32(clamping: (milliseconds - min(milliseconds, time.milliseconds) + 999) / 1000))
    }
}
