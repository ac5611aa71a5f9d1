extension CarrierErrors {
    /// The codes are the fragment of the problem's `type`, and the names of invalid parameters.
    static let vonage = CarrierErrors(
        faults: [
            (.credentials, ["unauthorized"]),
            (.permission, ["forbidden"]),
            (.inactive, ["account-suspended"]),
            (.voiceDisabled, ["unprovisioned"]),
            (.balance, ["low-balance", "out-of-credit"]),
            (.capacity, ["throttled"]),
            (.callerID, ["from"]),
            (.callbackURL, ["answer_url", "event_url"]),
            (.invalidNumber, ["to"]),
        ],
        codes: { body in
            let type = try body.text("type")?.split(separator: "#").last.map(String.init)
            return try [type] + body.objects(in: "invalid_parameters").map { try $0.text("name") }
        }
    )
}
