import Configuration
import HTTP
import Verification

/// What the sender of an accepted open has probably not meant.
///
/// A warning depends only on the recorded attempt and on the request, so a retry gets the same bytes from any node.
enum OpenWarnings {
    private static let maxNames = 8
    private static let maxNameBytes = 64

    static func of(_ view: AttemptView, query: Substring?) -> [String] {
        var warnings = view.variables.compactMap(\.warningText)
        if view.isFlowMissing {
            warnings.append(
                "flow is missing, so the attempt has the built-in flow \(FlowSettings.unnamed); "
                    + "name a configured flow in the body"
            )
        }
        warnings += view.targetsWithProof.map(earlierProof)
        let ignored = (query?.split(separator: "&") ?? []).map { $0.prefix { $0 != "=" } }
            .filter { $0 != HoldLimit.parameter }
        if !ignored.isEmpty {
            warnings.append("\(describe(ignored)); an open takes its members in the body")
        }
        return warnings
    }

    /// Those that 0.9.0 did not give, and that would change the body of an open that it has answered.
    ///
    /// `mayDecide` says that the sender can report the outcome itself.
    static func forHeaders(_ view: AttemptView, mayDecide: Bool) -> [String] {
        var warnings = view.targetsWithEncodedProof.map(earlierProof)
        if view.dialsWithoutChallenge, !mayDecide {
            warnings.append(
                "challenge is missing, so Verdict cannot judge the code that the call asks for; "
                    + "add one, unless a client with the scope decide reports the outcome"
            )
        }
        return warnings
    }

    private static func earlierProof(in target: AttemptState) -> String {
        "targets.\(target.name) already has a verdict_proof, which its page may take for this attempt's; remove it from the URL"
    }

    /// Leaves out whatever may be a code.
    private static func describe(_ ignored: [Substring]) -> String {
        let names = ignored.prefix(maxNames).filter {
            $0.utf8.count <= maxNameBytes && Token.isValid($0.utf8) && $0.first?.isLetter == true
        }
        return switch names.count {
        case 0: "the query is ignored"
        case 1: "the query parameter \(names[0]) is ignored"
        default: "the query parameters \(names.joined(separator: ", ")) are ignored"
        }
    }
}
