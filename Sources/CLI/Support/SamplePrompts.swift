/// The prompts that `verdict init` and a local cluster share.
///
/// Keys count only after a prompt, so they come last in it.
enum SamplePrompts {
    static let payment =
        "You are paying {amount} to {payee}. Press {approve_key} to approve, or {fraud_key} if you did not ask for this."
    static let transfer =
        "You are paying {amount} to {payee}. If you did not ask for this, press {fraud_key} and then the pound key. "
        + "To approve, enter the code on your screen."
}
