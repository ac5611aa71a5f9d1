internal import Verification

/// The rules for the digits that are drawn for each call.
extension DomainModel.Attempt {
    var drawsLeft: Int { max(1, Int(open.maxTries)) - wrongDraws }

    func answersDraw(_ callback: Callback) -> Bool { flow.drawnDigits != nil && isKey(callback) }

    /// Once a call has heard the code, any key repeats it.
    func hasPassedDraw(_ callback: Callback) -> Bool {
        let length =
            callback.draw.agentKeys > 0 ? callback.shape?.length ?? 0 : 0
        return length == flow.drawnDigits || readings.contains { $0.call == callback.call }
    }

    /// What follows other digits than the drawn ones in a `speak` flow.
    ///
    /// - Returns: `nil` if they reject the attempt.
    mutating func stepAfterMissedDraw(_ callback: Callback, _ index: UInt64, _ time: UInt64)
        -> NextStep?
    {
        if isIncomplete(callback), !isRelayed(callback) {
            incomplete += 1
        } else {
            wrongDraws += 1
        }
        guard drawsLeft == 0, readings.isEmpty else { return step }
        decide(.rejected, index, time)
        return nil
    }

    /// Whether the callback that has made this attempt of `before` counts as a wrong code of the subject.
    func hasGuessed(_ callback: Callback, since before: Self, _ subject: DomainModel.Subject?)
        -> Bool
    {
        if callback.reason == .wrongCode { return before.state != state }
        let missedDraw =
            flow.kind == .approve ? tries > before.tries : wrongDraws > before.wrongDraws
        guard missedDraw else { return tries > before.tries }
        return open.level > .floor && flow.drawnDigits != nil
            && callback.shape?.length == flow.drawnDigits
            && subject?.counts[flow.name]?.ownLimit != nil
    }

    /// Every gather asks for the drawn digits, unless it reads the code out or follows a typed one.
    func askForDraw(after callback: Callback, in answer: inout Answer) {
        guard let length = flow.drawnDigits, case .gather(_, _, let step) = answer.next,
            answer.spokenCode == nil, callback.event != .digits || isKey(callback)
        else { return }
        let left = flow.kind == .speak ? UInt8(drawsLeft) : triesLeft
        answer.next = .gather(digits: length, triesLeft: left, step: step)
        answer.drawsForCall = callback.call
    }
}
