/// One line of a simulated call's transcript.
package struct CallNote: Encodable, Sendable {
    enum Kind: String, Encodable, Sendable {
        case request, retry
        /// A node did not serve a request.
        case failure
        case heard, pressed, silence, pause, hangup
        /// The call goes to the target of its outcome.
        case sent
        /// The platform requests a document from the user's backend.
        case fetched
        /// A VoiceXML subdialog returns a state.
        case returned
        /// A call that Verdict has placed reaches the phone, and ends there.
        case rings, ended
    }

    static let (caller, backend, phone) = ("caller", "backend", "phone")

    var kind: Kind
    /// The caller, the backend, the phone, or a provider's name.
    var who: String
    var text: String?
    var language: String?
    var node: Int?
    var region: String?
    /// A response's disposition, `hold` or `intake`; or why there is no response.
    var result: String?
}
