import Configuration
import Raft

/// Which checkers this node asks itself, and which it leaves to other nodes.
///
/// It leaves an unreachable one only to a node that is known to reach it. So calls do not circle if the checker itself
/// is down: their checks fail where they are.
struct CheckerAccess {
    private var configured: [String]
    /// By checker: the peers that take its calls, the best first.
    private(set) var substitutes: [String: [NodeID]] = [:]

    init(_ configuration: NodeConfiguration) { configured = configuration.checkers.map(\.name) }

    mutating func use(_ configuration: NodeConfiguration) {
        configured = configuration.checkers.map(\.name)
    }

    /// Whether the fault is in this node's egress.
    var isImpaired: Bool { !substitutes.isEmpty }
    var usable: [String] { configured.filter { substitutes[$0] == nil } }

    mutating func update(_ alternatives: [String: [NodeID]], serving: @autoclosure () -> [NodeID]) {
        substitutes = alternatives.mapValues { serving().filter($0.contains) }.filter {
            !$0.value.isEmpty
        }
    }
}
