import Configuration
internal import HTTP
internal import Providers
internal import Verification

/// The body of `PUT` or `POST /v1/attempts/{attempt}`; every member may be left out.
struct OpenBody {
    var flow: String?
    var subject: String?
    var expiresIn: UInt32?
    var challenge: Challenge?
    var targets: Targets?
    var call: String?
    var proof: Bool?
    var language: String?
    var variables: [Variable] = []
    var dial: Callee?

    static let members = [
        "flow", "subject", "expires_in", "challenge", "targets", "call", "proof", "language",
        "variables", "dial",
    ]

    init(_ body: JSONNode) throws(Problem) {
        // The absence of any other field would weaken the attempt, or ring a switchboard.
        let object = try StrictObject(body, members: Self.members, absentIfEmpty: ["language"])
        flow = try object.string("flow")
        // Before any lookup hashes it.
        if let flow, !Token.isValid(text: flow) {
            throw .invalid(
                field: "flow",
                "no such flow is known; see flows in the node's configuration"
            )
        }
        subject = try object.string("subject")
        expiresIn = try object.integer("expires_in", expected: "whole seconds, from 1 to 86400")
        challenge = try object.object("challenge", members: ["digits", "generate", "max_tries"])
            .map(Challenge.init)
        targets = try object.object("targets", members: Targets.names)
            .map(Targets.init)
        call = try object.string("call")
        if let dial = try object.object("dial", members: ["to", "extension", "carrier"]) {
            guard let number = try dial.string("to") else {
                throw .invalid(field: "dial.to", "must be \(E164.form)")
            }
            if let problem = E164.formProblem(in: number) {
                throw .invalid(field: "dial.to", problem)
            }
            guard call == nil else { throw .invalid(field: "call", "is not allowed with dial") }
            let (keys, carrier) = (try dial.string("extension"), try dial.string("carrier"))
            guard keys.map(Callee.isExtension) ?? true else {
                throw .invalid(field: "dial.extension", "must be \(Callee.extensionForm)")
            }
            self.dial = Callee(number, extension: keys, carrier: carrier)
        }
        proof = try object.flag("proof")
        if let locale = try object.string("language") {
            guard let tag = LanguageTag.tag(ofLocale: locale) else {
                throw .invalid(field: "language", "must be \(LanguageTag.form)")
            }
            language = tag
        }
        variables = try object.strings(
            "variables",
            atMost: BodyLimits.variableCount,
            names: "1 to 32 characters of A-Z a-z 0-9 _"
        ) { PromptTemplate.isName($0.utf8) }.map { Variable(name: $0.name, value: $0.value) }
        if let long = variables.first(where: { $0.value.utf8.count > BodyLimits.variableLength }) {
            throw .invalid(
                field: "variables.\(long.name)",
                "must have at most \(BodyLimits.variableLength) bytes"
            )
        }
    }

    /// Refuses a placeholder in the fields that tell one attempt, call or person from another.
    func refuseUnsetValues(attempt: AttemptID) throws(Problem) {
        func refuse(_ value: String?, as field: String) throws(Problem) {
            guard let value, UnsetValue.matches(value) else { return }
            throw .invalid(field: field, UnsetValue.problem)
        }
        try refuse(attempt.text, as: "attempt")
        if UnsetValue.followsPrefix(in: attempt.text) {
            throw .invalid(
                field: "attempt",
                "has only the placeholder of an unset variable after its prefix; send the real value"
            )
        }
        try refuse(call, as: "call")
        try refuse(subject, as: "subject")
    }

    struct Challenge {
        var digits: String?
        var generates: Bool
        var maxTries: UInt8?
        init(_ object: StrictObject) throws(Problem) {
            digits = try object.string("digits")
            generates = try object.flag("generate") ?? false
            maxTries = try object.integer("max_tries", expected: "a number from 1 to 10")
        }
    }

    struct Targets {
        static let states = AttemptState.allCases.filter(\.isTerminal)
        static let names = states.map(\.name)

        /// Sorted by state.
        var list: [Target] = []
        init(_ object: StrictObject) throws(Problem) {
            for state in Targets.states {
                guard let url = try object.string(state.name, expected: "a URL") else { continue }
                list.append(Target(state: state, url: url))
            }
        }
    }
}

extension String {
    /// Whether a voice would say nothing for it, and a screen show nothing.
    var isBlank: Bool {
        let brailleBlank: Unicode.Scalar = "\u{2800}"
        return unicodeScalars.allSatisfy {
            switch $0.properties.generalCategory {
            case .control, .format, .spaceSeparator, .lineSeparator, .paragraphSeparator,
                .nonspacingMark, .enclosingMark, .privateUse:
                true
            default: $0.properties.isDefaultIgnorableCodePoint || $0 == brailleBlank
            }
        }
    }
}
