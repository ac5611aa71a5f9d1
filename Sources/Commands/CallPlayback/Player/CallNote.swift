/// One line of a simulated call's transcript.
package struct CallNote: Encodable, Sendable {
    package enum Kind: String, Encodable, Sendable {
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

    package static let (caller, backend, phone) = ("caller", "backend", "phone")

    package var kind: Kind
    /// The caller, the backend, the phone, or a provider's name.
    package var who: String
    package var text: String?
    package var language: String?
    package var node: Int?
    package var region: String?
    /// A response's disposition, `hold` or `intake`; or why there is no response.
    package var result: String?

    package init(
        kind: Kind,
        who: String,
        text: String? = nil,
        language: String? = nil,
        node: Int? = nil,
        region: String? = nil,
        result: String? = nil
    ) {
        (self.kind, self.who, self.text, self.language) = (kind, who, text, language)
        (self.node, self.region, self.result) = (node, region, result)
    }
}
