import HTTP
package import Verification

extension FlowSettings {
    /// Reads the way to an agent; the flow's other keys have been read.
    mutating func readAgent(_ fields: FieldReader, allowing allowed: TargetAllowList) {
        guard var call else { return }
        call.agentURL = fields.string("agent_url", default: "", problem: allowed.refusal)
        let taken = [
            kind == .approve ? call.approveKey : kind == .speak ? "1" : nil, definition.fraudKey,
        ]
        call.agentKey = fields.string("agent_key", default: "") { key in
            if let problem = Self.keyOrStarProblem(key) { return problem }
            if taken.contains(key) { return "is a key that has another meaning in this flow" }
            return fields.has("agent_url") ? nil : "needs agent_url"
        }
        if kind == .confirm, fields.has("agent_key") {
            fields.document.warn(
                fields.path.appending("agent_key"),
                "has no effect, since a confirm flow asks for no keys"
            )
        }
        newerSettings += ["agent_url", "agent_key"].filter(fields.has).map(fields.text)
        self.call = call
    }
}

extension FlowDefinition {
    /// What is wrong with the verified target, if calls that go to the agent would reach it too.
    package func agentProblem(with targets: [Target]) -> String? {
        guard let agent = agentURL.flatMap(TargetURL.init),
            let verified = targets.first(where: { $0.state == .verified }).flatMap({
                TargetURL($0.url)
            }),
            (agent.origin, agent.path, agent.query ?? "") == (
                verified.origin, verified.path, verified.query ?? ""
            )
        else { return nil }
        return "must differ from agent_url, which callers reach without being verified"
    }
}
