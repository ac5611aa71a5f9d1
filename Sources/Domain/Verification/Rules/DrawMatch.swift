/// Whether an entry is what was drawn for its call.
///
/// The receiving node compares them, because the state machine has no key. That node may not know the flow, so it says
/// for which flows they match.
package struct DrawMatch: Hashable, Sendable {
    /// For attempts of levels 4 and 5: the number of digits if they match, and else 0.
    package var length: UInt8 = 0
    /// If `length` holds only in a flow that reserves some key: that key in ASCII, and else 0.
    package var redrawnKey: UInt8 = 0
    /// From level 6 on: one bit for each `agentDigit` with which they match.
    package var agentKeys: UInt16 = 0

    package init(length: UInt8 = 0, agentKeys: UInt16 = 0) {
        (self.length, self.agentKeys) = (length, agentKeys)
    }

}

extension FlowDefinition {
    /// What drawn digits avoid besides 9.
    package var agentDigit: UInt8 { agentKey.flatMap { UInt8($0) } ?? 9 }

    /// `nil` if the callback's node had not learned of the flow's level, and so has not compared the digits.
    func isDrawn(_ callback: Callback) -> Bool? {
        let draw = callback.draw
        if rules.reservesFirstKey {
            guard callback.rules.reservesFirstKey else { return nil }
            return callback.shape?.length == drawnDigits && draw.agentKeys >> agentDigit & 1 == 1
        }
        if draw.length == drawnDigits,
            draw.redrawnKey == 0 || reservedKeys.utf8.contains(draw.redrawnKey)
        {
            return true
        }
        let mayBeRedrawn = rules.reservesKeys && agentKey != nil
        return (mayBeRedrawn ? callback.rules.reservesKeys : callback.rules.hasEntriesForPeople)
            ? false : nil
    }
}
