import Audio
import Client
import Providers

/// Finds out whether the voice can say a call's amounts, since voices drop and confuse numbers without an error.
///
/// espeak-ng is asked for its phonemes. Any other voice must make a sound for a sample number, and must not repeat a
/// fault of espeak-ng.
final class AmountCheck {
    private typealias Speech = CallDocument.Speech

    /// Piper makes a loud click of digits that it drops, so only a long sound shows that a voice has numbers.
    private static let sampleNumber = "987654"
    private static let minSampleSeconds = 0.3

    private let voice: SpeechCommand
    /// The current document's numbers, by a speech without text that stands for their language and voice.
    private var unchecked: [Speech: Set<SpokenNumber>] = [:]
    /// A repeated prompt costs no further run.
    private var passed: [Speech: Set<SpokenNumber>] = [:]
    private var failure: CommandFailure?
    /// By its sample, in this call or a recent one.
    private var isVoiceSlow = false

    init(of voice: SpeechCommand) { self.voice = voice }

    func expect(_ speeches: ArraySlice<CallDocument.Speech>, of document: CallDocument) {
        for speech in speeches {
            let style = speech.saying("")
            let numbers = Set(Self.amounts(in: speech, of: document)).subtracting(
                passed[style] ?? []
            )
            if !numbers.isEmpty { unchecked[style, default: []].formUnion(numbers) }
        }
    }

    /// Does the work now, as during a pause, and leaves any failure to `require()`.
    func run() {
        defer { unchecked = [:] }
        do throws(CommandFailure) {
            for (style, numbers) in unchecked {
                guard try canSay(numbers, in: style) else {
                    throw voice.failure(
                        "cannot say numbers such as this amount; use another",
                        style
                    )
                }
                passed[style, default: []].formUnion(numbers)
            }
        } catch {
            failure = error
        }
    }

    /// Throws unless the voice can say the document's amounts; only once, so that the apology can be played.
    func require() throws(CommandFailure) {
        run()
        if let failure = failure.take() { throw failure }
    }

    private static func amounts(in speech: Speech, of document: CallDocument) -> [SpokenNumber] {
        guard let amounts = document.amounts else { return [] }
        let digits = SpokenText.of(speech.text).filter(\.isNumber)
        return SpokenNumber.all(in: amounts).filter { digits.contains($0.digits) }
    }

    private func canSay(_ numbers: Set<SpokenNumber>, in style: Speech) throws(CommandFailure)
        -> Bool
    {
        let limits = PiperLimits(language: style.language ?? SpeechCommand.defaultLanguage)
        let isWithinLimits = numbers.allSatisfy {
            limits.says($0.whole, withFraction: $0.hasFraction)
        }
        let hasLimits = voice.usesPiper || voice.usesEspeak && limits.alsoLimitEspeak
        guard isWithinLimits || !hasLimits else { return false }
        let faults = NumberFault.possible(in: numbers)
        guard let phonemes = try voice.phonemes(of: faults.flatMap(\.texts), in: style) else {
            guard try saysDigits(in: style) else { return false }
            if voice.usesPiper { return true }
            var check = SoundCheck(of: voice, in: style)
            if let isFaulty = try check.repeatsFaultOfHost(among: faults) { return !isFaulty }
            // A slow voice would keep its caller waiting, and is unlikely to be espeak-ng.
            if isVoiceSlow, !voice.usesEspeak { return true }
            return try !check.hearsFault(in: numbers, of: limits)
        }
        if faults.contains(where: { $0.shows(in: phonemes) }) { return false }
        if voice.isEspeak { return true }
        // A wrapper may change the text on its way to espeak-ng.
        return try saysDigits(in: style)
    }

    private func saysDigits(in style: Speech) throws(CommandFailure) -> Bool {
        let pass = VoicePass(for: try voice.words(for: style))
        isVoiceSlow = pass.isRecent
        if isVoiceSlow { return true }
        let audible = try voice.recording(of: style.saying(Self.sampleNumber)).trimmed()
        guard Double(audible.samples.count) >= Self.minSampleSeconds * Double(audible.rate) else {
            return false
        }
        // A quick sample fits into the opening pause, and notices a speech server whose voice has changed.
        isVoiceSlow = voice.isSlow
        if isVoiceSlow { pass.record() }
        return true
    }
}

extension CallDocument.Speech {
    func saying(_ text: String) -> Self {
        Self(text: text, language: language, voice: voice)
    }
}
