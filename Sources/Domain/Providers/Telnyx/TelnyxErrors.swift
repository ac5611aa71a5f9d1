extension CarrierErrors {
    /// Code 10010 stands for any refusal, even a fraud block; the D code beside it gives the cause.
    static let telnyx = CarrierErrors(
        faults: [
            (
                .credentials,
                ["10009", "20001", "20002", "20006", "20008", "D25", "D26", "D27", "D28", "D29"]
            ),
            (.permission, ["20003"]),
            (.unknownAccount, ["10005"]),
            (.inactive, ["20012", "20013", "D17"]),
            (.trial, ["10038", "10039", "D60", "D61"]),
            (.restricted, ["20014", "20015", "20016", "20017", "D34", "D44", "D46"]),
            (.balance, ["20100", "D19"]),
            (
                .capacity,
                ["10011", "90041", "90042", "90043", "D1", "D2", "D3", "D5", "D22", "D56", "P05"]
            ),
            (.callerID, ["D35", "D36", "D49", "D51", "D52", "D53", "D54", "D63", "D64", "D65"]),
            (.application, ["D16", "D18"]),
            (
                CarrierFault("the application has no active outbound voice profile"),
                ["D7", "D15", "D38"]
            ),
            (.callbackURL, ["10003"]),
            (.option, ["90028", "90029", "D57"]),
            (.invalidNumber, ["D11", "D14", "D50"]),
            (.blockedNumber, ["D41"]),
            (CarrierFault("the number was called too often", isFinal: true), ["D9"]),
            (.blockedRegion, ["D12", "D13", "D24"]),
        ],
        codes: { body in
            try (body.objects(in: "errors") + [body]).flatMap {
                [try $0.text("code"), try $0.object("telnyx_error")?.text("error_code")]
            }
        }
    )
}
