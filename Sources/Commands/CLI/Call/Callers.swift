package import CallPlayback
package import Client
import Glibc
import Text

/// Enters given keys, one entry for each request, and is silent afterwards.
final class ScriptedCaller: Caller {
    static let form = "at most 32 keys of 0-9 * #"
    /// Stands for the drawn digits, which nobody knows before the call.
    static let drawn = "drawn"

    private var entries: ArraySlice<String>

    init(_ entries: [String]) { self.entries = entries[...] }

    static func isEntry(_ keys: String) -> Bool {
        keys.utf8.count <= 32 && keys.utf8.allSatisfy("0123456789*#".utf8.contains)
    }

    func answer(_ gather: CallDocument.Gather) -> CallerAction {
        let entry = entries.popFirst() ?? ""
        return .press(entry == Self.drawn ? gather.drawnDigits ?? "" : entry)
    }
}

/// Reads each entry from a line of standard input; an empty line or the end of the input is silence.
final class TerminalCaller: Caller {
    private static let maxLineBytes = 256

    func answer(_ gather: CallDocument.Gather) throws(CommandFailure) -> CallerAction {
        if isatty(STDIN_FILENO) == 1 { Terminal.error("Type the keys and press Enter.") }
        var line: [UInt8] = []
        while line.count < Self.maxLineBytes, let byte = UInt8(exactly: getchar()), byte != 0x0a {
            line.append(byte)
        }
        let keys = String(bounded: line).filter { !$0.isWhitespace }
        guard line.count < Self.maxLineBytes, ScriptedCaller.isEntry(keys) else {
            throw CommandFailure(.usage, "a line of standard input must be \(ScriptedCaller.form)")
        }
        return .press(keys)
    }
}

/// Passes an attempt of any kind of flow, which it tells by what the call asks for.
package final class PassingCaller: Caller {
    private let attempt: String
    private let code: String?
    private let approveKey: String?
    private let backend: CallBackend
    private var hasActed = false

    /// `code` is the one that the open returned; `approveKey` is `nil` if it is unknown.
    package init(_ attempt: String, code: String?, approveKey: String?, backend: CallBackend) {
        self.attempt = attempt
        self.code = code
        self.approveKey = approveKey
        self.backend = backend
    }

    package func answer(_ gather: CallDocument.Gather) throws(CommandFailure) -> CallerAction {
        defer { hasActed = true }
        if !hasActed, let drawn = gather.drawnDigits { return .press(drawn) }
        guard let code else {
            // Any guess could be the key that reports fraud.
            guard let approveKey else {
                throw CommandFailure(
                    .usage,
                    "cannot tell which key approves \(attempt): the flow's approve_key is known only "
                        + "for a local cluster whose configuration passes verdict check-config. No key was pressed; give it with --keys."
                )
            }
            return hasActed ? .hangUp : .press(approveKey)
        }
        guard hasActed else { return .press(gather.maxDigits < code.count ? "1" : code) }
        // Only a `speak` flow asks again, and has just read the code out.
        if let spoken = gather.spelledNumbers.first(where: { $0.count == code.count }) {
            try backend.submit(spoken, for: attempt)
        }
        return .hangUp
    }

    package func wait() throws(CommandFailure) {
        guard code == nil, !hasActed else { return }
        hasActed = true
        try backend.confirm(attempt)
    }
}

extension CallDocument.Gather {
    /// The entry that the prompts spell out, if they do; a single digit could be the fraud key.
    var drawnDigits: String? {
        maxDigits > 1 ? spelledNumbers.last { $0.count == maxDigits } : nil
    }

    /// The numbers that the prompts read out digit by digit, as in `4, 8, 2`.
    var spelledNumbers: [String] {
        // An account is spelled in groups, as in `1 2 3 4, 5 6`.
        let texts = prompts.map { $0.text.replacing(/\b(?:A, |[0-9A-Z] )+[0-9A-Z]\b/, with: "-") }
        return texts.flatMap { $0.matches(of: /[0-9]+(?:, [0-9]+)*/) }.flatMap { match in
            match.output.split(separator: ", ").split { $0.count > 1 }.map { $0.joined() }
        }
    }
}
