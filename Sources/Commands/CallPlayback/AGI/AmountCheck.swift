import Audio
import Client
import Providers

/// Has the voice say an amount in private first, since voices drop and confuse numbers without an error.
final class AmountCheck {
    private typealias Speech = CallDocument.Speech

    /// Piper makes a loud click of digits that it drops, so only a long sound shows that a voice has numbers.
    private static let sampleNumber = "987654"
    private static let minSampleSeconds = 0.3
    private static let maxParallelRuns = 4

    private let voice: SpeechCommand
    /// Makes the sample, beside the voice's own prompts.
    private let sampler: SpeechCommand
    /// `nil` if any number may be an amount.
    private var amounts: [SpokenNumber]? = []
    /// A repeated prompt costs no further run.
    private var sounds: [Speech: Sound] = [:]
    private var repeatsItself: [Speech: Bool] = [:]

    init(of voice: SpeechCommand) {
        self.voice = voice
        sampler = voice.another()
    }

    /// Starts on the sample, so that a slow voice loads its model during the document's first pause.
    func prepare(for document: CallDocument, saying speeches: ArraySlice<CallDocument.Speech>) {
        amounts = document.amounts.map(SpokenNumber.all) ?? (document.hasVariables ? nil : [])
        guard let first = speeches.first(where: { !numbers(in: $0).isEmpty }) else { return }
        let sample = first.saying(Self.sampleNumber)
        if sounds[sample] == nil { sampler.prepare(sample) }
    }

    /// Throws unless the voice can say each amount in the prompt.
    func check(_ speech: CallDocument.Speech) throws(CommandFailure) {
        for number in numbers(in: speech) {
            guard try !canSay(number, in: speech) else { continue }
            throw voice.failure("cannot say numbers such as this amount; use another", speech)
        }
    }

    private func numbers(in speech: Speech) -> [SpokenNumber] {
        let text = SpokenText.of(speech.text)
        guard let amounts else {
            return SpokenNumber.all(in: text).filter { !$0.isLikePhoneNumber }
        }
        let digits = text.filter(\.isNumber)
        return amounts.filter { digits.contains($0.digits) }
    }

    private func canSay(_ number: SpokenNumber, in speech: Speech) throws(CommandFailure) -> Bool {
        let limits = PiperLimits(language: speech.language ?? SpeechCommand.defaultLanguage)
        let hasLimits = voice.usesPiper || voice.usesEspeak && limits.alsoLimitEspeak
        if hasLimits, !limits.says(number.whole, withFraction: number.hasFraction) {
            return false
        }
        let sample = speech.saying(Self.sampleNumber)
        let audible = try sound(of: sample).trimmed()
        guard Double(audible.samples.count) >= Self.minSampleSeconds * Double(audible.rate) else {
            return false
        }
        guard try isComparable(sample) else { return true }
        let pairs = number.contrasts.map { (speech.saying($0.0), speech.saying($0.1)) }
        let needed = [speech.saying(number.text)] + pairs.map(\.0)
        try makeSounds(of: needed + pairs.map(\.1))
        for text in needed where try sound(of: text).trimmed().samples.isEmpty { return false }
        for (one, other) in pairs where try sound(of: one).isLike(sound(of: other)) { return false }
        return true
    }

    /// Comparisons would keep the caller of a slow voice waiting, and find nothing in a voice that varies.
    private func isComparable(_ sample: Speech) throws(CommandFailure) -> Bool {
        if voice.usesEspeak { return true }
        if repeatsItself[sample] == nil, !voice.isSlow {
            repeatsItself[sample] = try sound(of: sample).isLike(sampler.recording(of: sample))
        }
        return repeatsItself[sample] == true
    }

    private func sound(of speech: Speech) throws(CommandFailure) -> Sound {
        if let known = sounds[speech] { return known }
        let sound = try sampler.recording(of: speech)
        sounds[speech] = sound
        return sound
    }

    private func makeSounds(of speeches: [Speech]) throws(CommandFailure) {
        var missing = Array(Set(speeches).subtracting(sounds.keys))[...]
        while !missing.isEmpty {
            let runs = missing.prefix(Self.maxParallelRuns).map { ($0, voice.another()) }
            missing.removeFirst(runs.count)
            for (speech, command) in runs { command.prepare(speech) }
            for (speech, command) in runs { sounds[speech] = try command.recording(of: speech) }
        }
    }
}

extension CallDocument.Speech {
    fileprivate func saying(_ text: String) -> Self {
        Self(text: text, language: language, voice: voice)
    }
}
