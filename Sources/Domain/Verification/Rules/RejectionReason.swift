/// Why a client that judges the person itself has rejected an attempt; needs level 11.
package enum RejectionReason: UInt8, Hashable, Sendable, CaseIterable {
    case wrongCode = 1
    case fraud = 2

    package var name: String { self == .fraud ? "fraud" : "wrong_code" }

    /// A report is recorded like the digits that would have said the same, so timelines and evidence need no new value.
    var check: DigitsCheck { self == .fraud ? .fraud : .wrong }
}

extension FlowDefinition {
    /// Whether the attempts that were opened with this definition can record a `RejectionReason`.
    package var takesReasons: Bool { rules.takesReasons }
}
