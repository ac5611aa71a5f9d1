/// Where a cluster on one machine has its files, which a command needs to start one of its nodes.
package struct LocalSetup: Sendable {
    private let directory: String
    private let program: String

    /// `program` is the path of the running binary.
    package init(directory: String, program: String) {
        self.directory = directory
        self.program = program
    }

    func command(starting node: Int) -> String {
        // Only a clone has the scripts.
        guard let build = program.ranges(of: ".build/").last else {
            return "verdict serve --config " + ShellWord.quoted("\(directory)/node-\(node).json5")
        }
        let script = ShellWord.quoted("\(program[..<build.lowerBound])cluster/start")
        return "\(script) \(node) --data \(ShellWord.quoted(directory))"
    }
}
