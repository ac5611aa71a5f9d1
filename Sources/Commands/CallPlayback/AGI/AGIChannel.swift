package import Client
import Configuration
import Text

/// One Asterisk channel, controlled through the Asterisk Gateway Interface on standard input and output.
package final class AGIChannel {
    /// How the playback of a file has ended.
    enum Playback: Equatable {
        case finished
        case interrupted(by: Character)
        case failed
    }

    /// Asterisk would read the rest of a longer line as another command.
    private static let maxCommandBytes = 2000

    /// Asterisk's unique ID of the channel.
    let id: String
    /// The caller has hung up, or Asterisk has gone.
    private(set) var hasHungUp = false

    /// Reads the lines with which Asterisk starts a program.
    package init() throws(CommandFailure) {
        var id: String?
        while let line = Terminal.nextLine(), line.hasPrefix("agi_") {
            // The first one counts: later lines hold the caller ID, which the caller chooses.
            if line.hasPrefix("agi_uniqueid: ") { id = id ?? String(line.dropFirst(14)) }
        }
        guard let id else {
            throw CommandFailure(
                .usage,
                "standard input is no AGI session; Asterisk runs this command"
            )
        }
        self.id = id
    }

    func answer() { if run("ANSWER")?.result != 0 { hasHungUp = true } }

    func hangUp() { run("HANGUP") }

    /// Finds out whether the caller is still there; Asterisk refuses this command otherwise.
    func checkLine() { run("CHANNEL STATUS") }

    /// The value of a variable or a dialplan function; empty if it has none.
    func value(of name: String) -> String {
        guard let reply = run("GET VARIABLE \(name)"), reply.result == 1 else { return "" }
        return String(reply.rest.dropFirst().dropLast())
    }

    /// Returns whether it is set.
    @discardableResult
    func set(_ name: String, to value: String) -> Bool {
        if run("SET VARIABLE \(name) \(Self.quoted(value))")?.result == 1 { return true }
        // A URL with a proof can be too long for one command, so the dialplan joins its halves.
        let middle = value.count / 2
        let halves = [value.prefix(middle), value.dropFirst(middle)].enumerated()
        return halves.allSatisfy {
            run("SET VARIABLE \(name)_\($0) \(Self.quoted(String($1)))") != nil
        }
            && run("GET FULL VARIABLE ${LEN(${SET(\(name)=${\(name)_0}${\(name)_1})})}")?.rest
                == "(\(value.utf8.count))"
    }

    /// Runs a dialplan application, and returns whether Asterisk has it.
    @discardableResult
    func execute(_ application: String, _ arguments: String) -> Bool {
        run("EXEC \(application) \(Self.quoted(arguments))")?.result == 0
    }

    /// Plays a file of `samples` samples.
    ///
    /// Keys that cannot interrupt it are lost.
    func play(_ file: String, samples: Int, interruptedBy keys: String) -> Playback {
        let reply = run("STREAM FILE \(Self.quoted(file)) \(Self.quoted(keys))")
        if let key = reply?.key { return .interrupted(by: key) }
        // Some versions report a file that they cannot open as played to position 0.
        if let reply, reply.result == 0, let end = Int(reply.rest.dropFirst("endpos=".count)),
            end >= samples - 160
        {
            return .finished
        }
        checkLine()
        return .failed
    }

    /// The next key, unless the time passes or the caller hangs up.
    func key(within time: Duration) -> Character? {
        let reply = run("WAIT FOR DIGIT \(Int(time / .milliseconds(1)))")
        if reply?.result == -1 { hasHungUp = true }
        return reply?.key
    }

    /// Waits, and drops the keys that come meanwhile.
    func wait(_ time: Duration) {
        let end = ContinuousClock.now + time
        while case let left = ContinuousClock.now.duration(to: end), left > .milliseconds(1),
            key(within: left) != nil
        {}
    }

    private struct Reply {
        let result: Int
        let rest: Substring

        var key: Character? {
            (0x21...0x7e).contains(result) ? Character(Unicode.Scalar(UInt8(result))) : nil
        }
    }

    /// Returns `nil` if the command was not carried out.
    @discardableResult
    private func run(_ command: String) -> Reply? {
        guard command.utf8.count <= Self.maxCommandBytes else { return nil }
        Terminal.print(command)
        while let line = Terminal.nextLine() {
            if line == "HANGUP" || line.hasPrefix("511 ") { hasHungUp = true }
            // A final line has a status and a space; notices and help texts come before it.
            guard line.prefix(3).allSatisfy(\.isNumber), line.dropFirst(3).first == " " else {
                continue
            }
            let words = line.split(separator: " ", maxSplits: 2)
            guard words.count > 1, words[0] == "200",
                let result = Int(words[1].dropFirst("result=".count))
            else { return nil }
            return Reply(result: result, rest: words.count > 2 ? words[2] : "")
        }
        hasHungUp = true
        return nil
    }

    /// One argument, whatever the text holds.
    private static func quoted(_ text: String) -> String {
        var bytes = [UInt8(ascii: "\"")]
        for byte in text.escapingControls().utf8 {
            if "\"\\".utf8.contains(byte) { bytes.append(UInt8(ascii: "\\")) }
            bytes.append(byte)
        }
        return String(bounded: bytes) + "\""
    }
}
