import HTTP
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
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .invalid(field: "subject", "must be UTF-8")
        }
        return text
    }

    static func body(_ subject: String, _ view: SubjectView) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("subject", subject)
        json.member("failures", view.failures)
        json.member("locked", view.isLocked)
        if let end = view.lockedUntil {
            json.member("locked_until", milliseconds: end.milliseconds)
        }
        json.endObject()
        return json.bytes
    }
}
