import Audio
import Client
import Configuration
import Providers
import Verification

/// The person on an Asterisk channel: prompts are synthesized and played to them, and their keys are collected.
final class ChannelCaller: Caller {
    /// Twilio's default, which documents without a timeout assume.
    private static let defaultKeySeconds = 5
    /// The special information tone of ITU-T E.180, for a failure that cannot be put into words.
    private static let failureTone = "950/330,1400/330,1800/330,0/1000"
    /// Without it, a payee's last digits run into the instructions.
    private static let gapBetweenPrompts = Duration.milliseconds(400)

    private let channel: AGIChannel
    private let speechCommand: SpeechCommand
    private let amountCheck: AmountCheck
    /// Its language and voice serve for what this program says itself.
    private var lastSpeech = CallDocument.Speech(text: "")
    private var lastSoundAt = ContinuousClock.now
    /// When the last prompt ended, unless an entry has come since.
    private var lastPromptEnd: ContinuousClock.Instant?
    /// The prompts of the current document that have not been played.
    private var upcoming: ArraySlice<CallDocument.Speech> = []
    /// The call has gone to a target, so the dialplan goes on.
    private(set) var hasLeft = false
    private(set) var hasTimedOut = false

    var hasHungUp: Bool { channel.hasHungUp }

    init(_ channel: AGIChannel, speech: [String]) {
        self.channel = channel
        speechCommand = SpeechCommand(speech)
        amountCheck = AmountCheck(of: speechCommand)
    }

    /// A slow voice gets a code at once, with a sentence for each digit, so that it still pauses between them.
    func steps(of document: CallDocument) -> [CallDocument.Step] {
        // A full stop after a digit would make an ordinal in some languages.
        let steps =
            speechCommand.isSlow
            ? document.joinedSteps { "\($0.dropLast($0.hasSuffix(",") ? 1 : 0))! \($1)" }
            : document.steps
        upcoming = steps.flatMap(\.speeches)[...]
        amountCheck.expect(upcoming, of: document)
        return steps
    }

    func hear(_ speech: CallDocument.Speech) throws(CommandFailure) {
        _ = try play(speech, interruptedBy: "")
    }

    func pause(seconds: Int) {
        let end = ContinuousClock.now + .seconds(seconds)
        amountCheck.run()
        channel.wait(ContinuousClock.now.duration(to: end))
        lastPromptEnd = nil
    }

    func wait() { channel.checkLine() }

    func answer(_ gather: CallDocument.Gather) throws(CommandFailure) -> CallerAction {
        var keys = ""
        // The `#` after an entry of full length comes too late for it, and must not cut the next prompt off.
        let interrupting = "0123456789*" + (gather.endsAtHash ? "" : "#")
        for prompt in gather.prompts.dropFirst(gather.heardPrompts) where keys.isEmpty {
            if let key = try play(prompt, interruptedBy: interrupting) { keys.append(key) }
        }
        let timeout = Duration.seconds(gather.timeoutSeconds ?? Self.defaultKeySeconds)
        while keys.count < gather.maxDigits, !gather.endsAtHash || keys.last != "#",
            let key = channel.key(within: timeout)
        {
            keys.append(key)
        }
        lastSoundAt = .now
        lastPromptEnd = nil
        hasTimedOut = keys.count < gather.maxDigits && keys.last != "#"
        return hasHungUp ? .hangUp : .press(keys)
    }

    func leave(for target: String) throws(CommandFailure) {
        let plain = target.replacing(/[?&]verdict_proof=[^&]*$/, with: "")
        guard channel.set(AsteriskVariable.plainTarget, to: plain),
            channel.set(AsteriskVariable.target, to: target)
        else {
            throw CommandFailure(
                .no,
                "cannot pass the target's \(target.utf8.count) bytes to the dialplan"
            )
        }
        hasLeft = true
    }

    /// Asks the caller to hold on, if they have been waiting in silence.
    func reassure() {
        guard lastSoundAt.duration(to: .now) > .seconds(3), !speechCommand.hasTimedOut else {
            return
        }
        try? hear(builtIn(.hold))
    }

    /// Tells the caller that the call cannot go on.
    func apologize() {
        if hasHungUp || !speechCommand.hasTimedOut && (try? hear(builtIn(.error))) != nil { return }
        channel.execute("PlayTones", Self.failureTone)
        channel.wait(.seconds(3))
    }

    private func builtIn(_ prompt: Prompt) -> CallDocument.Speech {
        var speech = lastSpeech
        guard let prompts = speech.language.flatMap(BuiltInPrompts.init) else {
            return CallDocument.Speech(text: BuiltInPrompts.english.text(prompt, in: .code))
        }
        speech.text = prompts.text(prompt, in: .code)
        return speech
    }

    /// The time that the voice has taken is silence already.
    private var remainingGap: Duration {
        lastPromptEnd.map { max(.zero, Self.gapBetweenPrompts - $0.duration(to: .now)) } ?? .zero
    }

    /// Returns the key that interrupted the prompt, and throws unless it was played or the caller has gone.
    private func play(_ speech: CallDocument.Speech, interruptedBy keys: String)
        throws(CommandFailure)
        -> Character?
    {
        guard !hasHungUp else { return nil }
        try amountCheck.require()
        // A slow voice must not cost a caller the first digits of their entry.
        var early: Character?
        let sound = try speechCommand.sound(of: speech) {
            early = channel.key(within: .milliseconds(20)).flatMap { keys.contains($0) ? $0 : nil }
            return early == nil && !hasHungUp
        }
        if upcoming.first == speech { upcoming.removeFirst() }
        guard let sound, !sound.samples.isEmpty else { return early }
        if speechCommand.isSlow, let next = upcoming.first { speechCommand.prepare(next) }
        // The gap is a part of the file, so a key in it counts as in the prompt.
        let played = sound.delayed(by: remainingGap)
        let file = try SpeechFile(played)
        defer {
            file.delete()
            (lastSpeech, lastSoundAt) = (speech, .now)
            lastPromptEnd = .now
        }
        switch channel.play(
            file.name,
            samples: played.samples.count,
            interruptedBy: keys
        )
        {
        case .interrupted(let key): return key
        case .failed where !hasHungUp:
            throw CommandFailure(
                .no,
                "Asterisk could not play a prompt; it needs the module format_sln and a codec for the call"
            )
        case .finished, .failed: return nil
        }
    }
}

extension CallDocument.Step {
    fileprivate var speeches: [CallDocument.Speech] {
        switch self {
        case .say(let speech): [speech]
        case .gather(let gather): gather.prompts
        default: []
        }
    }
}
