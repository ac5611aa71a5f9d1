internal import HTTP
internal import Verification

/// A TwiML document, as far as a caller can tell.
struct Page: Hashable {
    /// The first words of its prompts, which are their names.
    private(set) var prompts: [String] = []
    /// A key can cut its prompt short.
    private(set) var isInterruptible = false
    /// The queries of the gather's URL and of the URL that follows it.
    private(set) var gather: String?
    private(set) var next: String?
    /// The state whose target the call is sent to.
    private(set) var target: String?

    init(_ response: Response) {
        var isInGather = false
        func query(_ url: Substring) -> String {
            String(url.drop { $0 != "?" }).split(separator: "&amp;").joined(separator: "&")
        }
        for piece in String(decoding: response.body, as: UTF8.self).split(separator: "<") {
            let text = piece.drop { $0 != ">" }.dropFirst()
            switch piece.prefix(while: { $0 != " " && $0 != ">" }) {
            case "Say":
                prompts.append(String(text.prefix { $0 != " " }))
                if isInGather { isInterruptible = true }
            case "Gather":
                isInGather = true
                gather = query(piece.drop { $0 != "?" }.prefix { $0 != "\"" })
            case "/Gather": isInGather = false
            case "Redirect" where text.hasPrefix(Scenario.target):
                target = String(text.dropFirst(Scenario.target.count))
            case "Redirect": next = query(text)
            default: break
            }
        }
    }

    func says(_ prompt: Prompt) -> Bool { prompts.contains(Self.names[Int(prompt.rawValue)]) }

    private static let names = Prompt.allCases.map { "\($0)" }
}
