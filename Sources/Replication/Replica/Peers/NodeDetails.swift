import Journal
package import Verification

/// What a node tells its peers for operators only; no decision depends on it.
package struct NodeDetails: Hashable, Sendable {
    package struct Certificate: Hashable, Sendable {
        /// The raw value is the name in the API; the order is that of the bytes on the wire.
        package enum Use: String, Hashable, Sendable, CaseIterable {
            case http, peer, ca
        }
        package var use: Use
        package var expiresAt: WallTime

        package init(use: Use, expiresAt: WallTime) {
            self.use = use
            self.expiresAt = expiresAt
        }
    }

    package var intake: IntakeDepth
    package var certificates: [Certificate]

    package init(intake: IntakeDepth, certificates: [Certificate]) {
        self.intake = intake
        self.certificates = certificates
    }
}

extension NodeDetails {
    func encode(into out: inout [UInt8]) {
        out.append(littleEndian: UInt64(intake.records))
        out.append(littleEndian: UInt64(intake.bytes))
        out.append(littleEndian: intake.oldestMilliseconds)
        out.append(littleEndian: UInt32(certificates.count))
        for certificate in certificates {
            out.append(UInt8(Certificate.Use.allCases.firstIndex(of: certificate.use) ?? 0))
            out.append(littleEndian: certificate.expiresAt.milliseconds)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        guard let records = Int(exactly: try reader.uint64()),
            let bytes = Int(exactly: try reader.uint64())
        else { throw .invalid(field: "intake depth") }
        let oldest = try reader.uint64()
        let uses = Certificate.Use.allCases
        let count = try reader.count(minimumSize: 9, field: "number of certificates")
        guard count <= uses.count else { throw .invalid(field: "number of certificates") }
        var certificates: [Certificate] = []
        for _ in 0..<count {
            let use = Int(try reader.byte())
            guard use < uses.count else { throw .invalid(field: "use of a certificate") }
            let expiresAt = WallTime(milliseconds: try reader.uint64())
            certificates.append(Certificate(use: uses[use], expiresAt: expiresAt))
        }
        self.init(
            intake: IntakeDepth(records: records, bytes: bytes, oldestMilliseconds: oldest),
            certificates: certificates
        )
    }
}
