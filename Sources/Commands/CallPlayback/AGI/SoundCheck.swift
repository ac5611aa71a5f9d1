import Audio
import Client
import Configuration
import Providers

/// Looks for espeak-ng's faults in a voice that gives no phonemes, since a script or a server can hide that program.
///
/// Each sound costs a run, so it tries only the faults that espeak-ng is known to have.
struct SoundCheck {
    /// No comparison of millions starts after this time, so that the caller waits less than a second for them.
    private static let timeForMillions = Duration.milliseconds(500)

    private let voice: SpeechCommand
    private let style: CallDocument.Speech
    private var sounds: [String: Sound] = [:]

    /// `style` gives the language and the voice.
    init(of voice: SpeechCommand, in style: CallDocument.Speech) {
        self.voice = voice
        self.style = style
    }

    /// `nil` if the host has no espeak-ng, or that has none of the faults.
    mutating func repeatsFaultOfHost(among faults: [NumberFault]) throws(CommandFailure) -> Bool? {
        let espeak = SpeechCommand(AGISettings.espeak)
        guard let phonemes = try? espeak.phonemes(of: faults.flatMap(\.texts), in: style),
            let fault = faults.first(where: { $0.shows(in: phonemes) })
        else { return nil }
        return try hears(fault)
    }

    /// `limits` are those of the call's language.
    mutating func hearsFault(in numbers: Set<SpokenNumber>, of limits: PiperLimits)
        throws(CommandFailure) -> Bool
    {
        let doubtful = numbers.filter {
            limits.isDoubtfulInEspeak($0.whole, withFraction: $0.hasFraction)
        }
        if try hearsAny(of: NumberFault.possible(in: Set(doubtful.map(\.rounded)))) { return true }
        // A script can choose its voice whatever the call's language, and several go wrong from a million on.
        let deadline = ContinuousClock.now + Self.timeForMillions
        for fault in NumberFault.ofMillions(in: numbers) where .now < deadline {
            if try hears(fault) { return true }
        }
        return false
    }

    private mutating func hearsAny(of faults: [NumberFault]) throws(CommandFailure) -> Bool {
        guard let text = faults.first?.texts.first else { return false }
        // espeak-ng says a text alike each time, and comparisons find nothing in a voice that varies.
        let repeated = try voice.recording(of: style.saying(text))
        guard try sound(of: text).isLike(repeated) else { return false }
        for fault in faults where try hears(fault) { return true }
        return false
    }

    private mutating func hears(_ fault: NumberFault) throws(CommandFailure) -> Bool {
        switch fault {
        case .silent(let text): try sound(of: text).trimmed().samples.isEmpty
        case .confused(let text, let other): try sound(of: text).isLike(sound(of: other))
        }
    }

    private mutating func sound(of text: String) throws(CommandFailure) -> Sound {
        if let known = sounds[text] { return known }
        let sound = try voice.recording(of: style.saying(text))
        sounds[text] = sound
        return sound
    }
}
