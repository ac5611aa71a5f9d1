import HTTP

/// The file of `verdict agi`: all that a PBX knows of the cluster.
package struct AGISettings: Sendable {
    /// The speech command of espeak-ng, which also apologises for a file that cannot be read.
    package static let espeak = [
        "espeak-ng", "--stdin", "--stdout", "-b", "1", "-v", "{language}",
    ]

    /// The nodes' public origins, in the order in which they are asked.
    package let nodes: [String]
    /// The file of the authorities for `https` origins; `nil` for the system's.
    package let authority: String?
    package let secret: String
    /// A program and its arguments.
    package let speech: [String]

    package init(reading file: ConfigurationFile) throws(ConfigurationError) {
        let document = try ConfigurationDocument(file, isSecret: true)
        let fields = FieldReader(document, document.root, at: .root)
        nodes = fields.strings("nodes", isRequired: true, problem: Self.originProblem).map(\.text)
        if fields.count(of: "nodes") == 0 { fields.report("nodes", "must name a node") }
        let path = fields.string("ca", default: "", problem: pathProblem)
        authority = path.isEmpty ? nil : file.resolve(path)
        secret = fields.string("secret", problem: SecretText.problem)
        speech = fields.strings("speech").map(\.text)
        if fields.count(of: "speech") == 0 { fields.report("speech", "must name a program") }
        fields.require(
            "speech",
            suggesting: "\(Self.espeak)",
            because: "callers can mishear the fraud key in a robotic voice. "
                + "Name a natural one, such as Piper, for real calls; the following suits only trials"
        )
        fields.close()
        try document.finish()
    }

    /// Whether a file is meant for `verdict agi`; a cluster file has `nodes` too, but neither other field.
    package static func describes(_ file: ConfigurationFile) -> Bool {
        guard let document = try? ConfigurationDocument(file, isSecret: true) else { return false }
        let fields = FieldReader(document, document.root, at: .root)
        return fields.has("nodes") && (fields.has("secret") || fields.has("speech"))
    }

    private static func originProblem(_ text: String) -> String? {
        guard let origin = WebOrigin(text) else {
            return "must be an origin such as https://us.verdict.example.com, without a path"
        }
        // Requests carry the callers' PINs.
        return origin.isSecure || origin.isLoopback
            ? nil : "must use https; http is allowed only for a loopback address"
    }
}
