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
            let description = try body.text("description") ?? ""
            let words = description.prefix { $0 != ":" }.split(separator: " ")
            // Only the application can be missing from Verdict's request.
            let isAboutApplication = [
                "Could not create call: Application id", "Missing at least one required field",
            ].contains(where: description.hasPrefix)
            return [
                try body.text("type"),
                isAboutApplication ? "applicationId" : nil,
                words.count == 2 && words[0] == "Invalid" ? String(words[1]) : nil,
            ]
        }
    )
}
