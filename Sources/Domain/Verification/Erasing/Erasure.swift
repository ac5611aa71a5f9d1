/// Removes what decided attempts say about a person; their IDs, flows, outcomes and times stay.
package struct Erasure: Hashable, Sendable {
    /// Each attempt needs a few records in memory at once.
    package static let maxAttempts = 32

    /// A subject's attempts come oldest first, so that an interruption leaves the others reachable.
    package var attempts: [AttemptID]
    /// Only for a subject whose record has outlived its attempts; otherwise the record goes with the newest attempt.
    package var subject: String?
    package var request: RequestID
    /// It is part of a subject's erasure; needs level 4, and is encoded as that format version.
    package var liftsProtections = false

    package init(_ attempts: [AttemptID], subject: String? = nil, request: RequestID) {
        (self.attempts, self.subject, self.request) = (attempts, subject, request)
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: UInt64(attempts.count))
        for attempt in attempts { bytes.append(text: attempt.text) }
        bytes.append(optionalText: subject)
        bytes.append(request)
    }

    init(from reader: inout ByteReader, liftsProtections: Bool) throws(CommandDecodeError) {
        self.liftsProtections = liftsProtections
        let count = try reader.count(ofAtLeast: 2)
        guard count <= Self.maxAttempts else { throw .invalid(field: "attempts") }
        attempts = []
        for _ in 0..<count { attempts.append(try reader.attempt()) }
        subject = try reader.optionalText("subject")
        request = try reader.request()
    }
}
