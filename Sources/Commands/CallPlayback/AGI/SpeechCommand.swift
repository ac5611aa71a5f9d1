import Audio
import Client
import Configuration
import Verification

/// The user's program that turns text on its standard input into a WAV file on its standard output.
final class SpeechCommand {
    static let defaultLanguage = "en-US"
    private static let timeout = Duration.seconds(10)
    /// Five minutes at the highest rate.
    private static let maxBytes = 30_000_000
    /// A program that takes longer loads a model each time.
    private static let slowTime = Duration.milliseconds(500)

    /// The program and its arguments, which may have the placeholders `{language}` and `{voice}`.
    private let words: [String]
    /// A caller must not wait for it a second time.
    private(set) var hasTimedOut = false

    private(set) var isSlow = false
    /// The prompt that is being made while another one plays.
    private var ahead: (speech: CallDocument.Speech, child: ChildProcess)?

    init(_ words: [String]) { self.words = words }

    deinit { _ = ahead?.child.stop() }

    /// Starts on a prompt that will probably be next; `sound(of:isWanted:)` reports any failure.
    func prepare(_ speech: CallDocument.Speech) {
        ahead = (try? launch(speech)).map { (speech, $0) }
    }

    /// The program and its arguments for a prompt's language and voice.
    func words(for speech: CallDocument.Speech) throws(CommandFailure) -> [String] {
        let language = speech.language ?? Self.defaultLanguage
        let voice = speech.voice ?? language
        // They become arguments, so they must not look like an option or leave a folder.
        guard
            [language, voice].allSatisfy({ Token.isValid($0.utf8) && !"-.".contains($0.prefix(1)) })
        else { throw CommandFailure(.no, "a prompt's language or voice is not a plain name") }
        let arguments = words.dropFirst().map {
            $0.replacing("{language}", with: language).replacing("{voice}", with: voice)
        }
        return [words[0]] + arguments
    }

    private func launch(_ speech: CallDocument.Speech) throws(CommandFailure) -> ChildProcess {
        try launch(words(for: speech), input: SpokenText.of(speech.text) + "\n")
    }

    private func launch(_ words: [String], input: String) throws(CommandFailure) -> ChildProcess {
        // A wrapper may have one scratch file, so runs never overlap.
        _ = ahead.take()?.child.stop()
        do {
            return try ChildProcess(
                Array(words.dropFirst()),
                program: words[0],
                input: Array(input.utf8)
            )
        } catch {
            throw CommandFailure(.no, "the speech command has failed: \(error.message)")
        }
    }

    /// Also behind another program, as in `python3 -m piper` or `sh -c`.
    var usesPiper: Bool { words.contains { $0.contains("piper") } }
    var usesEspeak: Bool { !usesPiper && words.contains { $0.contains("espeak") } }

    /// The program is espeak-ng itself.
    var isEspeak: Bool { EspeakPhonemes.isEspeak(words[0]) }

    func failure(_ problem: String, _ speech: CallDocument.Speech) -> CommandFailure {
        let language = speech.language ?? Self.defaultLanguage
        return CommandFailure(
            .no,
            "the speech command \(words[0]) \(problem) (language \(language))"
        )
    }

    /// The sound of a prompt, ready for a telephone line; `nil` if `isWanted`, which is asked during a delay, says no.
    ///
    /// No failure quotes the text or the program's output, since they can hold a code.
    func sound(of speech: CallDocument.Speech, isWanted: () -> Bool) throws(CommandFailure)
        -> Sound?
    {
        guard let wav = try output(for: speech, isWanted: isWanted, waitsItself: true) else {
            return nil
        }
        let sound = try decode(wav, of: speech).trimmed().forTelephone()
        guard !sound.samples.isEmpty || !speech.text.contains(where: { $0.isLetter || $0.isNumber })
        else { throw failure("has made only silence", speech) }
        return sound
    }

    /// The sound as the program has made it, which may be silence.
    func recording(of speech: CallDocument.Speech) throws(CommandFailure) -> Sound {
        let wav = try output(for: speech, isWanted: { true }, waitsItself: false) ?? []
        // Piper may write nothing at all for a text that it drops.
        return wav.isEmpty
            ? Sound(rate: Sound.telephoneRate, samples: []) : try decode(wav, of: speech)
    }

    /// The phonemes of each text, from one run; `nil` for a voice that cannot be asked.
    func phonemes(of texts: [String], in speech: CallDocument.Speech) throws(CommandFailure)
        -> [String: String]?
    {
        guard usesEspeak, let command = EspeakPhonemes.command(for: try words(for: speech)) else {
            return nil
        }
        do {
            let child = try launch(command, input: EspeakPhonemes.input(for: texts))
            let output = try output(of: child, for: speech, isWanted: { true }, waitsItself: false)
            return output.flatMap { EspeakPhonemes.read($0, of: texts) }
        } catch {
            // A script's espeak-ng may need its shell; any real fault fails the sample too.
            if hasTimedOut { throw error }
            return nil
        }
    }

    private func decode(_ wav: [UInt8], of speech: CallDocument.Speech) throws(CommandFailure)
        -> Sound
    {
        guard let sound = Sound(wav: wav) else {
            throw failure("did not write \(Sound.wavForm) to its standard output", speech)
        }
        return sound
    }

    private func output(for speech: CallDocument.Speech, isWanted: () -> Bool, waitsItself: Bool)
        throws(CommandFailure) -> [UInt8]?
    {
        if ahead?.speech != speech { _ = ahead.take()?.child.stop() }
        let child = if let prepared = ahead.take()?.child { prepared } else { try launch(speech) }
        return try output(of: child, for: speech, isWanted: isWanted, waitsItself: waitsItself)
    }

    /// `waitsItself` says that `isWanted` takes a moment, so that this need not sleep.
    private func output(
        of child: ChildProcess,
        for speech: CallDocument.Speech,
        isWanted: () -> Bool,
        waitsItself: Bool
    )
        throws(CommandFailure) -> [UInt8]?
    {
        func failure(_ problem: String) -> CommandFailure { self.failure(problem, speech) }
        let start = ContinuousClock.now
        while !child.isSilent || !child.hasExited {
            let (time, count) = (start.duration(to: .now), child.unreadOutput.count)
            guard time < Self.timeout, count <= Self.maxBytes else {
                _ = child.stop()
                hasTimedOut = true
                throw failure("has not finished within 10 seconds and 30 MB")
            }
            let isDelayed = waitsItself && time > .milliseconds(100)
            ChildProcess.wait(for: [child], milliseconds: isDelayed ? 0 : child.isSilent ? 1 : 100)
            if isDelayed, child.unreadOutput.count == count, !isWanted() {
                _ = child.stop()
                return nil
            }
        }
        // A late espeak-ng means a busy host, and it would hurry through a joined code.
        if start.duration(to: .now) >= Self.slowTime, !isEspeak { isSlow = true }
        switch child.end() {
        case .exited(0): break
        case .exited(let status): throw failure("has exited with status \(status)")
        case .killed(let signal): throw failure("was killed by signal \(signal)")
        }
        return child.unreadOutput
    }
}
