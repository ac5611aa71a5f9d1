import Journal
import Text

/// What one node has found out about those services of one kind that some node cannot reach.
package struct ServiceReport: Hashable, Sendable {
    package enum Kind: UInt8, Sendable { case carriers, receivers, checkers }

    /// A step of a request, in their order; the connection includes DNS, a proxy's tunnel and the TLS handshake.
    package enum Step: UInt8, CaseIterable, Sendable { case connection, response }

    package struct Finding: Hashable, Sendable {
        /// Set if the service is unreachable for this node, which asks its peers to probe that step.
        package var fault: Step?
        /// Whether its probes pass; a step is missing until they have a result.
        package var passes: [Step: Bool] = [:]
        /// Its last real request was answered, and is recent.
        package var isInUse = false

        package init() {}
    }

    package let kind: Kind
    /// By the service's name.
    package var findings: [String: Finding] = [:]

    package init(_ kind: Kind) { self.kind = kind }
}

extension ServiceReport {
    private static let maxNameBytes = 256

    func encode(into out: inout [UInt8]) {
        out.append(kind.rawValue)
        out.append(littleEndian: UInt32(findings.count))
        for (name, finding) in findings.sorted(by: { $0.key < $1.key }) {
            out.append(block: Array(name.utf8))
            out.append(flag: finding.isInUse)
            out.append(flag: finding.fault != nil)
            if let fault = finding.fault { out.append(flag: fault == .response) }
            for step in Step.allCases {
                out.append(flag: finding.passes[step] != nil)
                if let passes = finding.passes[step] { out.append(flag: passes) }
            }
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        guard let kind = Kind(rawValue: try reader.byte()) else {
            throw .invalid(field: "kind of service")
        }
        self.init(kind)
        for _ in 0..<(try reader.count(minimumSize: 8, field: "number of services")) {
            let bytes = try reader.block(limit: Self.maxNameBytes, field: "name")
            guard let name = String(boundedIfUTF8: bytes) else {
                throw .invalid(field: "name")
            }
            var finding = Finding()
            finding.isInUse = try reader.bool()
            if try reader.bool() { finding.fault = try reader.bool() ? .response : .connection }
            for step in Step.allCases {
                if try reader.bool() { finding.passes[step] = try reader.bool() }
            }
            findings[name] = finding
        }
    }
}
