extension CarrierErrors {
    /// Plivo has no codes, so the parameter that a message starts with stands for one.
    static let plivo = CarrierErrors(
        faults: [
            (.trial, ["unverified"]),
            (.callerID, ["from", "caller"]),
            (.callbackURL, ["answer_url", "ring_url", "hangup_url", "fallback_url"]),
        ],
        codes: { body in
            let words = try body.text("error")?.prefix(80).lowercased().split {
                !$0.isLetter && $0 != "_"
            }
            // Status 403 alone may as well be a barred country.
            let isUnverified =
                words?.contains("account") == true
                && words?.contains { $0.contains("verif") } == true
            return [
                isUnverified ? "unverified" : nil,
                words?.first { $0 != "the" && $0 != "invalid" }.map(String.init),
            ]
        }
    )
}
