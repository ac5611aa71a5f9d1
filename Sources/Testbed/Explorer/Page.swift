internal import HTTP
internal import Verification

/// A TwiML document, as far as a caller can tell.
struct Page: Hashable {
    /// The first words of its prompts, which are their names.
    private(set) var prompts: [String] = []
    /// The digits in its prompts.
    private(set) var spokenDigits: String?
    /// The name of the prompt inside the gather, which a key cuts short.
    private(set) var gatherPrompt: String?
    /// The queries of the gather's URL and of the URL that follows it.
    private(set) var gather: String?
    private(set) var next: String?
    /// The state whose target the call is sent to, or the agent.
    private(set) var target: String?

    init(_ response: Response) {
        func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
        func query(_ url: ArraySlice<UInt8>) -> String {
            let pairs = url.drop(before: "?").prefix(before: "\"").split(
                separator: UInt8(ascii: ";")
            )
            return pairs.dropLast().map { text($0.dropLast("amp".count)) }.joined()
                + text(pairs.last ?? [])
        }
        var isInGather = false
        for piece in response.body.split(separator: UInt8(ascii: "<")) {
            let content = piece.drop(before: ">").dropFirst()
            switch text(piece.prefix(before: ">").prefix(before: " ")) {
            case "Say":
                prompts.append(text(content.prefix(before: " ")))
                let digits = content.filter(\.isDigit)
                if !digits.isEmpty { spokenDigits = (spokenDigits ?? "") + text(digits[...]) }
                if isInGather { gatherPrompt = prompts.last }
            case "Gather": (isInGather, gather) = (true, query(piece))
            case "/Gather": isInGather = false
            case "Redirect" where content.starts(with: Scenario.target.utf8):
                target = text(content.dropFirst(Scenario.target.utf8.count))
            case "Redirect": next = query(content)
            default: break
            }
        }
    }

    var endsInSilence: Bool { gather == nil && next == nil && target == nil && prompts.isEmpty }

    func says(_ prompt: Prompt) -> Bool { prompts.contains(Self.names[Int(prompt.rawValue)]) }

    private static let names = Prompt.allCases.map { "\($0)" }
}

extension ArraySlice<UInt8> {
    fileprivate func prefix(before mark: Unicode.Scalar) -> Self {
        prefix { $0 != UInt8(ascii: mark) }
    }
    fileprivate func drop(before mark: Unicode.Scalar) -> Self { drop { $0 != UInt8(ascii: mark) } }
}
