/// The prompts that `verdict init` and a local cluster share.
enum SamplePrompts {
    /// The greeting outlasts the audio that a network may lose at the start of a call.
    static let request =
        "Hello, this is a call to confirm a payment. You are paying {amount} to {payee}."
    static let germanRequest =
        "Guten Tag, bitte prüfen Sie eine Zahlung. Sie zahlen {amount} an {payee}."
    static let approveKeys =
        "Press {approve_key} to approve, or {fraud_key} if you did not ask for this."
    static let reportWithPound =
        "But if you did not ask for this, press {fraud_key} and then the pound key."
    static let transferKeys = "To approve, enter the code on your screen. \(reportWithPound)"
    static let variables = #"variables: { amount: "money", payee: "name" },"#
}
