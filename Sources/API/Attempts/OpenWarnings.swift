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
        if view.level.rules.warnsOfOpens, let query, !query.isEmpty {
            warnings.append("\(ignored(query)); an open takes its members in the body")
        }
        return warnings
    }

    /// Names no values, which may be digits.
    private static func ignored(_ query: Substring) -> String {
        let names = query.split(separator: "&").prefix(maxNames)
            .map { $0.prefix { $0 != "=" } }
            .filter { $0.utf8.count <= maxNameBytes && Token.isValid($0.utf8) }
        return switch names.count {
        case 0: "the query is ignored"
        case 1: "the query parameter \(names[0]) is ignored"
        default: "the query parameters \(names.joined(separator: ", ")) are ignored"
        }
    }
}
