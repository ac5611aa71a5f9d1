internal import HTTP
internal import Digest
package import Verification

/// The body of `PUT /v1/attempts/{attempt}`; every member may be left out.
struct OpenBody {
    var flow: String?
    var subject: String?
    var expiresIn: UInt32?
    var challenge: Challenge?
    var targets: Targets?
    var call: String?
    var proof: Bool?

    static let none = OpenBody()
    private init() {}

    init(_ body: JSONNode) throws(Problem) {
        let object = try StrictObject(
            body,
            members: ["flow", "subject", "expires_in", "challenge", "targets", "call", "proof"]
        )
        flow = try object.string("flow")
        // Before any lookup hashes it.
        if let flow, !Token.isValid(flow.utf8) {
            throw .invalid(field: "flow", "no such flow is known")
        }
        subject = try object.string("subject")
        expiresIn = try object.integer("expires_in", expected: "whole seconds, from 10 to 86400")
        challenge = try object.object("challenge", members: ["digits", "max_tries"])
            .map(Challenge.init)
        targets = try object.object("targets", members: Targets.states.map(\.name))
            .map(Targets.init)
        call = try object.string("call")
        proof = try object.flag("proof")
    }

    struct Challenge {
        var digits: String?
        var maxTries: UInt8?
        init(_ object: StrictObject) throws(Problem) {
            digits = try object.string("digits")
            maxTries = try object.integer("max_tries", expected: "a number from 1 to 10")
        }
    }

    struct Targets {
        static let states = AttemptState.allCases.filter(\.isTerminal)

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

/// A flow as the configuration has it: its definition, and where calls go that do not say.
package struct ConfiguredFlow: Sendable {
    /// With its digest set.
    package var definition: FlowDefinition
    /// At most one a state.
    package var targets: [Target]
    package var hasProof: Bool
    package init(definition: FlowDefinition, targets: [Target], hasProof: Bool = false) {
        self.definition = definition
        self.targets = targets
        self.hasProof = hasProof
    }

    /// The definition without the settings that a level lacks.
    func definition(at level: FeatureLevel) -> FlowDefinition {
        guard definition.level > level else { return definition }
        var older = definition
        older.call = nil
        return older.withDigest
    }
}

extension FlowDefinition {
    /// With the digest by which the log names it.
    var withDigest: FlowDefinition {
        var named = self
        named.digest = FlowDigest(bytes: SHA256.hash(of: canonicalBytes))
        return named
    }
}

/// The limits of what a body may say.
package enum BodyLimits {
    package static let subjectLength = 256
    package static let urlLength = 2048
    package static let digitCount = 1...32
    package static let maxTries: ClosedRange<UInt8> = 1...10
    package static let expirySeconds: ClosedRange<UInt32> = 10...86_400
    package static let channelLength = 32

    /// Digits are those of a telephone's keys.
    static func isDigits(_ text: String) -> Bool {
        digitCount.contains(text.utf8.count)
            && text.utf8.allSatisfy { byte in
                (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                    || byte == UInt8(ascii: "*") || byte == UInt8(ascii: "#")
            }
    }
}
