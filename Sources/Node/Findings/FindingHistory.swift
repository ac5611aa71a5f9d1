/// Remembers when each current finding was first seen.
package struct FindingHistory: Sendable {
    /// Leaves out the text, whose counts change while a finding lasts.
    private struct Identity: Hashable {
        let code: String
        let node: Int?
        let topic: String
    }

    private var starts: [Identity: String] = [:]

    package init() {}

    /// Sets `since` in all the current findings, and forgets those that have ended.
    package mutating func dated(_ findings: [Finding], now: String) -> [Finding] {
        let earlier = exchange(&starts, with: [:])
        return findings.map { finding in
            let topic = finding.subject ?? finding.remedy
            let identity = Identity(code: finding.code, node: finding.node, topic: topic)
            var dated = finding
            dated.since = earlier[identity] ?? now
            starts[identity] = dated.since
            return dated
        }
    }
}
