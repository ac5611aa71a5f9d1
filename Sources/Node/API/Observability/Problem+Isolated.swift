extension Problem {
    private static let isolatedKinds: Set<Kind> = [
        .subjectLocked, .attemptLimit, .openedDifferently, .callInUse, .detailsRemoved, .tooOld,
    ]
    /// People type these.
    private static let isolatedFields: Set<String?> = ["dial.to", "dial.extension"]

    /// Whether the refusal of an open concerns only one subject, number or ID, or a stranger without a token.
    var isIsolated: Bool {
        Self.isolatedKinds.contains(kind) || Self.isolatedFields.contains(field) || isLimitOfNumber
            || self == .unauthenticated(tokenGiven: false)
    }
}
