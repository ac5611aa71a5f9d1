extension CarrierErrors {
    /// A trial account gets code 0 for optional parameters such as `Timeout`.
    static let twilio = CarrierErrors(
        faults: [
            (.credentials, ["20003"]),
            (.permission, ["20006", "20008", "20403"]),
            (.unknownAccount, ["20404"]),
            (.inactive, ["10001", "20005"]),
            (.voiceDisabled, ["10005"]),
            (.trial, ["0", "10002", "21219"]),
            (.restricted, ["20010", "573002", "573005"]),
            (.capacity, ["10004", "20429"]),
            (.callerID, ["21210", "21212", "21213", "21264", "21606"]),
            (.callbackURL, ["11100", "21205", "21609"]),
            (.option, ["21206", "21207", "21208", "21209", "21234", "21626"]),
            (.invalidNumber, ["13223", "13224", "21211", "21214", "21217"]),
            (.blockedNumber, ["13225", "21202"]),
            (.blockedNumberOrProfile, ["21216"]),
            (.blockedRegion, ["13227", "21203", "21215"]),
        ],
        codes: { [try $0.text("code")] }
    )
}
