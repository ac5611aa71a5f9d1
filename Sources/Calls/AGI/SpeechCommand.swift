import Audio
import Client
import Configuration
import Verification

/// The user's program that turns text on its standard input into a WAV file on its standard output.
final class SpeechCommand {
    private static let timeout = Duration.seconds(10)
    /// Five minutes at the highest rate.
    private static let maxBytes = 30_000_000

    /// The program and its arguments, which may have the placeholders `{language}` and `{voice}`.
    private let words: [String]
    /// A caller must not wait for it a second time.
    private(set) var hasTimedOut = false

    init(_ words: [String]) { self.words = words }

    /// The sound of a prompt, ready for a telephone line; `nil` if `isWanted`, which is asked during a delay, says no.
    ///
    /// No failure quotes the text or the program's output, since they can hold a code.
    func sound(of speech: CallDocument.Speech, isWanted: () -> Bool) throws(CommandFailure)
        -> Sound?
    {
        let language = speech.language ?? "en-US"
        let voice = speech.voice ?? language
        func failure(_ problem: String) -> CommandFailure {
            CommandFailure(.no, "the speech command \(words[0]) \(problem) (language \(language))")
        }
        // They become arguments, so they must not look like an option or leave a folder.
        guard
            [language, voice].allSatisfy({ Token.isValid($0.utf8) && !"-.".contains($0.prefix(1)) })
        else { throw CommandFailure(.no, "a prompt's language or voice is not a plain name") }
        let arguments = words.dropFirst().map {
            $0.replacing("{language}", with: language).replacing("{voice}", with: voice)
        }
        let input = Array("\(SpokenText.of(speech.text))\n".utf8)
        let child: ChildProcess
        do { child = try ChildProcess(arguments, program: words[0], input: input) } catch {
            throw CommandFailure(.no, "the speech command has failed: \(error.message)")
        }
        let start = ContinuousClock.now
        while !child.isSilent || !child.hasExited {
            let (time, count) = (start.duration(to: .now), child.unreadOutput.count)
            guard time < Self.timeout, count <= Self.maxBytes else {
                _ = child.stop()
                hasTimedOut = true
                throw failure("has not finished within 10 seconds and 30 MB")
            }
            let isDelayed = time > .milliseconds(100)
            ChildProcess.wait(for: [child], milliseconds: isDelayed ? 0 : child.isSilent ? 1 : 100)
            if isDelayed, child.unreadOutput.count == count, !isWanted() {
                _ = child.stop()
                return nil
            }
        }
        switch child.end() {
        case .exited(0): break
        case .exited(let status): throw failure("has exited with status \(status)")
        case .killed(let signal): throw failure("was killed by signal \(signal)")
        }
        guard let sound = Sound(wav: child.unreadOutput)?.trimmed().forTelephone() else {
            throw failure("did not write \(Sound.wavForm) to its standard output")
        }
        guard !sound.samples.isEmpty || !speech.text.contains(where: { $0.isLetter || $0.isNumber })
        else { throw failure("has made only silence") }
        return sound
    }
}
