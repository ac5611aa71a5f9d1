/// What the calls of an attempt of level 3 were told.
///
/// The commitment holds it as variables with names that no open can use, so that released verifiers still accept the file.
package struct ProvedWording: Hashable, Sendable {
    private static let names = [
        "verdict:flow", "verdict:language", "verdict:prompt", "verdict:spoken", "verdict:calls",
    ]
    private static let checkerName = "verdict:checker"

    package var flow: String
    package var language: String
    /// The flow's first prompt with its variables as they were spoken, and then its instructions.
    package var prompt: String
    /// The names of the variables in it.
    package var spokenVariables: [String]
    /// The calls to which Verdict spoke it before the decision; an IVR on the JSON API plays its own prompts.
    package var promptedCalls: [String]
    /// The service that judged the digits.
    package var checker: String?

    /// Appends the attempt's variables and then the wording, as one list of variables.
    func encode(after variables: [Variable], into bytes: inout [UInt8]) {
        func add(_ name: String, _ value: String) {
            bytes.append(text: name)
            bytes.append(text: value)
        }
        bytes.append(varint: UInt64(variables.count + Self.names.count + (checker == nil ? 0 : 1)))
        for variable in variables { add(variable.name, variable.value) }
        if let checker { add(Self.checkerName, checker) }
        add(Self.names[0], flow)
        add(Self.names[1], language)
        add(Self.names[2], prompt)
        add(Self.names[3], spokenVariables.joined(separator: " "))
        add(Self.names[4], promptedCalls.joined(separator: " "))
    }
}

extension ProvedWording {
    /// Takes the wording from the end of a commitment's variables, if it is there.
    init?(takingFrom variables: inout [Variable]) {
        let own = variables.suffix(Self.names.count)
        guard own.map(\.name) == Self.names else { return nil }
        let values = own.map(\.value)
        variables.removeLast(values.count)
        self.init(
            flow: values[0],
            language: values[1],
            prompt: values[2],
            spokenVariables: values[3].split(separator: " ").map(String.init),
            promptedCalls: values[4].split(separator: " ").map(String.init),
            checker: variables.last?.name == Self.checkerName ? variables.removeLast().value : nil
        )
    }
}
