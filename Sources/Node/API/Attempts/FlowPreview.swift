package import Configuration
import Verification

/// The prompts of a flow in the words that an open with these variables would give them.
package struct FlowPreview {
    package let language: String
    package let prompts: [(setting: String, text: String, recording: String)]

    /// A variable that is not given stays in braces.
    package init(_ settings: FlowSettings, language: String?, variables given: [String: String])
        throws(Problem)
    {
        let configured = ConfiguredFlow(settings)
        let flow = configured.definition(in: language)
        let (reader, used) = (
            VariableReader(flow: flow, configured: configured),
            configured.variables(of: flow)
        )
        for (name, value) in given {
            guard value.utf8.count <= BodyLimits.variableLength else {
                throw .invalid(
                    field: "variables.\(name)",
                    "must have at most \(BodyLimits.variableLength) bytes"
                )
            }
        }
        // Every kind accepts this stand-in.
        let complete = given.merging(used.map { ($0, "1") }) { own, _ in own }.sorted {
            $0.key < $1.key
        }
        let variables = try reader.read(complete.map { Variable(name: $0, value: $1) }).filter {
            given[$0.name] != nil
        }
        func sample(_ length: UInt8) -> String {
            (0..<length).map { "\($0 % 8 + 1)" }.joined(separator: ", ")
        }
        self.language = flow.language
        prompts = flow.audiblePrompts.map { prompt, setting in
            let text = flow.words(
                prompt,
                variables: variables,
                code: prompt == .code ? sample(flow.digits) : nil,
                drawn: flow.drawnDigits.map(sample)
            )
            return (setting, text, flow.speech(prompt).audio)
        }
    }
}
