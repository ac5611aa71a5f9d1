extension CarrierErrors {
    /// The codes are the error's `type`, and the field in a description that starts like `Invalid to:`.
    static let bandwidth = CarrierErrors(
        faults: [
            (.credentials, ["authentication-error"]),
            (.permission, ["authorization-error"]),
            (.callerID, ["from"]),
            (.application, ["applicationId"]),
            (.callbackURL, ["answerUrl", "answerFallbackUrl", "disconnectUrl"]),
            (.invalidNumber, ["to"]),
        ],
        codes: { body in
            let words =
                try body.text("description")?.prefix { $0 != ":" }.split(separator: " ") ?? []
            return [
                try body.text("type"),
                words.count == 2 && words[0] == "Invalid" ? String(words[1]) : nil,
            ]
        }
    )
}
