extension CarrierErrors {
    /// The codes resemble Twilio's, but several have other meanings.
    static let signalWire = CarrierErrors(
        faults: [
            (.credentials, ["20003"]),
            (.permission, ["10003", "10004"]),
            (.unknownAccount, ["20404"]),
            (.inactive, ["20005"]),
            (.voiceDisabled, ["10001", "20010"]),
            (.trial, ["10002", "21219"]),
            (.balance, ["4001", "30002"]),
            (.capacity, ["20429", "21611"]),
            (.callerID, ["21210", "21212", "21213", "21601"]),
            (.callbackURL, ["21205", "21402", "21456"]),
            (.option, ["13222", "21208", "21209", "21234", "21626"]),
            (.invalidNumber, ["21211", "21217"]),
        ],
        codes: { body in try ([body] + body.objects(in: "errors")).map { try $0.text("code") } }
    )
}
