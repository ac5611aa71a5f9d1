/// A function of bytes, which libFuzzer and `ReplayTests` both call.
protocol FuzzTarget {
    /// `Tests/fuzz` reads it from the source, so it is the first member.
    static var name: String { get }

    /// The string literals in these folders of `Sources` are the target's dictionary.
    static var dictionaryFolders: [String] { get }

    /// Prepares what all inputs share.
    init() throws

    /// Inputs that `run` accepts.
    func seeds() throws -> [[UInt8]]

    /// Gives an input to the parsers, and checks what they return.
    ///
    /// - Returns: whether the input was accepted.
    /// - Throws: if a check fails, which is never the input's fault.
    func run(_ input: [UInt8]) throws -> Bool
}

enum FuzzTargets {
    static var all: [any FuzzTarget.Type] {
        [
            RequestsTarget.self, ResponsesTarget.self, BodiesTarget.self, ProvidersTarget.self,
            CommandsTarget.self, PeersTarget.self, EvidenceTarget.self, FilesTarget.self,
        ]
    }

    static func named(_ name: String) throws -> any FuzzTarget.Type {
        try require(all.first { $0.name == name }, "there is a target \(name)")
    }
}
