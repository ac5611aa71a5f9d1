/// SHA-256 of a flow definition's canonical bytes; 32 bytes.
package struct FlowDigest: Hashable, Sendable {
    package var bytes: [UInt8]
    package init(bytes: [UInt8]) { self.bytes = bytes }

    /// It is a hash already, so its start will do.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(bytes.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
    }
}

package enum FlowKind: UInt8, Hashable, Sendable {
    /// The call gathers digits, Verdict compares them with the challenge.
    case code = 1
    /// The caller waits on the line while the person confirms in another channel.
    case confirm = 2
    /// The call reads out a generated code after a key press, and another channel reports it as digits.
    case speak = 3
    /// The call describes a request; one key approves it and another reports fraud.
    case approve = 4
}

/// What a decision or its wording needs from configuration, put in the log (design rule 9).
package struct FlowDefinition: Hashable, Sendable {
    /// Set by whoever builds the definition: SHA-256 of `canonicalBytes`.
    package var digest: FlowDigest
    package var name: String
    package var kind: FlowKind
    /// Spoken when digits are asked for, or while the caller waits.
    package var prompt: String
    /// Spoken when digits were wrong and are asked for again.
    package var retryPrompt: String
    /// BCP 47 tag for the platform's voice, such as `en-US`.
    package var language: String
    /// Number of digits to gather.
    package var digits: UInt8
    package var maxTries: UInt8
    /// Log time an attempt stays open after its last call ended without a result, in seconds.
    package var graceSeconds: UInt32
    /// Default time from open to expiry, in seconds.
    package var expirySeconds: UInt32
    /// Pause between polls of a waiting call, in seconds.
    package var waitSeconds: UInt8
    /// `nil` at level 1.
    @Indirect package var call: CallSettings?

    package init(
        digest: FlowDigest = FlowDigest(bytes: []),
        name: String,
        kind: FlowKind,
        prompt: String,
        retryPrompt: String,
        language: String,
        digits: UInt8,
        maxTries: UInt8,
        graceSeconds: UInt32,
        expirySeconds: UInt32,
        waitSeconds: UInt8
    ) {
        self.digest = digest
        self.name = name
        self.kind = kind
        self.prompt = prompt
        self.retryPrompt = retryPrompt
        self.language = language
        self.digits = digits
        self.maxTries = maxTries
        self.graceSeconds = graceSeconds
        self.expirySeconds = expirySeconds
        self.waitSeconds = waitSeconds
    }
}
