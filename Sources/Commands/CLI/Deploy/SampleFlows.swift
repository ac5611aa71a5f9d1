/// The flows that `verdict init` writes.
enum SampleFlows {
    /// The section `flows` of a node's configuration; it has payments only if their decimal mark is known.
    static func section(decimalMark: String?) -> String {
        let flows = [signIns] + [decimalMark.map(payments)].compactMap(\.self)
        return "  flows: {\n\(flows.joined(separator: "\n"))\n  },"
    }

    private static let signIns = """
            // The limits apply to opens that name a subject; require_subject refuses all others.
            login: {
              kind: "code", digits: 6, tries: 3, proof: true, require_subject: true,
              max_attempts: { count: 5, seconds: 600 }, max_failures: 5, lock_seconds: 900, max_locks: 20,
            },
            app: { kind: "confirm", proof: true, max_attempts: { count: 5, seconds: 600 } },
        """

    private static func payments(decimalMark: String) -> String {
        """
            // The payer repeats three random digits, which a mailbox cannot know.
            payment: {
              kind: "approve", drawn_digits: 3, proof: true, require_subject: true,
              prompt: "\(SamplePrompts.request) In a moment you will need the digits {drawn_digits}.",
              entry_prompt: "To approve, enter {drawn_digits} now. \(SamplePrompts.reportWithPound)",
              \(SamplePrompts.variables)
              decimal_mark: "\(decimalMark)",
              max_attempts: { count: 5, seconds: 600 }, max_failures: 5, lock_seconds: 900, max_locks: 4,
              fraud_lock_seconds: 86400,
            },
            // Open it with challenge.generate, and show the code to the payer.
            transfer: {
              kind: "code", full_prompt: true, fraud_key: "9", proof: true, require_subject: true,
              prompt: "\(SamplePrompts.request)",
              entry_prompt: "\(SamplePrompts.transferKeys)",
              \(SamplePrompts.variables)
              decimal_mark: "\(decimalMark)",
              max_attempts: { count: 5, seconds: 600 }, max_failures: 5, lock_seconds: 900, max_locks: 20,
              fraud_lock_seconds: 86400,
            },
        """
    }
}
