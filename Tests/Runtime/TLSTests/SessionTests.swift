import TLS
import Testing

@Suite("TLS sessions")
struct SessionTests {
    private let authority: TLSIdentity
    private let foreign: TLSIdentity

    init() throws {
        authority = try .authority(organization: "bank", days: 10)
        foreign = try .authority(organization: "bank", days: 10)
    }

    private func node(_ uri: String, by issuer: TLSIdentity? = nil) throws -> TLSContext {
        let issuer = issuer ?? authority
        return try .mutual(
            issuer.issue("node", names: [.uri(uri)], days: 1),
            trusting: TrustStore([issuer.certificate, authority.certificate])
        )
    }

    /// Moves ciphertext in chunks of a size, and returns the plaintext.
    @discardableResult
    private func carry(from: TLSSession, to: TLSSession, chunk: Int = 4096) -> [UInt8] {
        var (ciphertext, plaintext): ([UInt8], [UInt8]) = ([], [])
        from.takeCiphertext(into: &ciphertext)
        var buffer = [UInt8](repeating: 0, count: chunk + TLSSession.maxRecordBytes)
        for start in stride(from: 0, to: ciphertext.count, by: chunk) {
            let part = ciphertext[start...].prefix(chunk)
            buffer.replaceSubrange(..<part.count, with: part)
            let length = to.decrypt(&buffer, count: part.count)
            plaintext += buffer[..<length]
        }
        return plaintext
    }

    private func connect(_ client: TLSContext, as role: TLSSession.Role, to server: TLSContext)
        -> (client: TLSSession, server: TLSSession)
    {
        let ends = (TLSSession(client, as: role), TLSSession(server, as: .server))
        for _ in 0..<3 {
            carry(from: ends.0, to: ends.1)
            carry(from: ends.1, to: ends.0)
        }
        return ends
    }

    @Test(
        "all plaintext arrives, wherever the ciphertext is cut",
        arguments: [7, 1000, 16_406, 70_000]
    )
    func transfer(chunk: Int) throws {
        let (client, server) = connect(try node("n:1"), as: .peer(uri: "n:2"), to: try node("n:2"))
        #expect(server.remoteURIs == ["n:1"])
        let bytes = (0..<100_000).map { UInt8(truncatingIfNeeded: $0 &* 31) }
        client.encrypt(bytes[..<5])
        client.encrypt(bytes[5...])
        client.finish()
        #expect(carry(from: client, to: server, chunk: chunk) == bytes)
        #expect(server.hasEnded && server.failure == nil)
    }

    @Test("a node is refused for another node's certificate, a foreign one or none")
    func peers() throws {
        let server = try node("n:2")
        let wrong = connect(try node("n:1"), as: .peer(uri: "n:3"), to: server).client
        #expect(!wrong.isEstablished)
        #expect(wrong.failure?.description == "TLS: the certificate is for n:2, not n:3")
        for client in [try node("n:1", by: foreign), try .unverifiedClient()] {
            let ends = connect(client, as: .peer(uri: "n:2"), to: server)
            #expect(!ends.server.isEstablished && ends.server.failure != nil)
            #expect(ends.client.failure?.description.contains("refused by the other end") == true)
        }
    }

    @Test(
        "a client checks the server's name and dates",
        arguments: [
            ("a.example", 1, nil), ("a.example.", 1, nil), ("10.0.0.1", 1, nil), ("::1", 1, nil),
            ("b.example", 1, "hostname mismatch"), ("10.0.0.2", 1, "IP address mismatch"),
            ("a.example", -1, "certificate has expired"),
        ] as [(String, Int, String?)]
    )
    func hosts(host: String, days: Int, fault: String?) throws {
        let names: [TLSIdentity.Name] = [.dns("a.example"), .address("10.0.0.1"), .address("::1")]
        let client = connect(
            try .client(trusting: [authority.certificate]),
            as: .client(host: host),
            to: try .server(authority.issue("node", names: names, days: days))
        ).client
        #expect(client.failure?.description == fault.map { "TLS: bad certificate: \($0)" })
        #expect(client.isEstablished == (fault == nil))
    }

    /// OpenSSL 4 validates the syntax of an expected name, which OpenSSL 3 does not.
    @Test(
        "the host names of private networks are verified too",
        arguments: ["localhost", "pbx", "db", "my_service", "hook_1.bank.internal", "1st.example"]
    )
    func privateHosts(host: String) throws {
        let server = try TLSContext.server(authority.issue("node", names: [.dns(host)], days: 1))
        let trusting = try TLSContext.client(trusting: [authority.certificate])
        let client = connect(trusting, as: .client(host: host), to: server).client
        #expect(client.isEstablished, "\(String(describing: client.failure))")
        let other = connect(trusting, as: .client(host: host + "x"), to: server).client
        #expect(other.failure?.description == "TLS: bad certificate: hostname mismatch")
    }

    @Test("a host name counts only as an alternative name, and a wildcard only as a whole label")
    func commonName() throws {
        for name in [TLSIdentity.Name.uri("n:1"), .dns("ho*.bank.example")] {
            let client = connect(
                try .client(trusting: [authority.certificate]),
                as: .client(host: "hook.bank.example"),
                to: try .server(authority.issue("hook.bank.example", names: [name], days: 1))
            ).client
            #expect(client.failure?.description == "TLS: bad certificate: hostname mismatch")
        }
    }

    @Test("a certificate that another key has signed is named as the fault")
    func wrongSignature() throws {
        let own = try authority.issue("node", names: [.dns("a.example")], days: 1)
        // The signature is the end of the certificate.
        var lines = own.certificate.pem.split(separator: "\n").map(Array.init)
        let last = lines.count - (lines[lines.count - 2].count > 16 ? 2 : 3)
        let at = lines[last].count - 8
        lines[last][at] = lines[last][at] == "A" ? "B" : "A"
        let pem = lines.map { String($0) + "\n" }.joined()
        let chain = try Certificate.all(inPEM: Array(pem.utf8))
        let client = connect(
            try .client(trusting: [authority.certificate]),
            as: .client(host: "a.example"),
            to: try .server(#require(TLSIdentity(chain: chain, key: own.key)))
        ).client
        #expect(
            client.failure?.description == "TLS: bad certificate: certificate signature failure"
        )
    }

    @Test("a node's name counts wherever it stands among many")
    func manyNames() throws {
        let hosts = (1...300).map { "host-\($0).example" }
        let certificate = try authority.issue("node", names: hosts.map { .dns($0) }, days: 1)
            .certificate
        #expect(certificate.hosts == hosts)
        #expect(certificate.mismatch(with: ["host-65.example"]) == nil)
        #expect(certificate.mismatch(with: ["host-301.example"]) != nil)
    }

    @Test("a chain is read in any order")
    func chainOrder() throws {
        let own = try authority.issue("node", names: [.uri("n:1")], days: 1)
        let chain = [foreign, authority, own].map(\.certificate)
        let identity = try #require(TLSIdentity(chain: chain, key: own.key))
        #expect(identity.certificate === own.certificate)
        #expect(identity.intermediates.map(\.pem) == [chain[1].pem, chain[0].pem])
    }

    @Test("every certificate in a file is read or reported")
    func skippedBlocks() throws {
        func count(after second: String) throws -> Int {
            try Certificate.all(inPEM: Array((authority.certificate.pem + second).utf8)).count
        }
        let pem = foreign.certificate.pem
        #expect(try count(after: pem.replacing(" CERT", with: " TRUSTED CERT")) == 2)
        #expect(try count(after: "# " + pem.replacing("\n", with: "\n# ")) == 1)
        for skipped in ["  " + pem, pem.replacing("CERTIFICATE", with: "PKCS7")] {
            #expect(throws: TLSError.self) { try count(after: skipped) }
        }
    }

    @Test("a session loses its trust when its authority is removed")
    func removedAuthority() throws {
        let both = try node("n:2", by: foreign)
        let server = connect(try node("n:1", by: foreign), as: .peer(uri: "n:2"), to: both).server
        #expect(server.isTrusted(by: both))
        #expect(!server.isTrusted(by: try node("n:2")))
    }

    @Test("an issued certificate has its issuer's organization, and its own dates")
    func issued() throws {
        let issuer = try TLSIdentity.authority(organization: "Bänk", days: 10)
        let own = try issuer.issue("node", names: [.uri("n:1")], days: 3).certificate
        #expect(own.organization == "Bänk" && own.isIssued(by: issuer.certificate))
        #expect((0...5).contains(own.validUntil - own.validFrom - 4 * 86_400))
        #expect(try !TrustStore([own]).isEmpty && TrustStore([]).isEmpty)
    }

    @Test("PEM is read back, and a cut or foreign file is refused")
    func files() throws {
        let text = Array((authority.certificate.pem + foreign.certificate.pem).utf8)
        let read = try Certificate.all(inPEM: text)
        #expect(read.map(\.organization) == ["bank", "bank"])
        #expect(read[0].validUntil - read[0].validFrom >= 11 * 86_400)
        let key = try PrivateKey(pem: Array(authority.key.pem.utf8))
        #expect(read[0].belongs(to: key) && !read[1].belongs(to: key))
        for bad in [[], Array(text.dropLast(60)), Array(authority.key.pem.utf8)] {
            #expect(throws: TLSError.self) { try Certificate.all(inPEM: bad) }
        }
        #expect(throws: TLSError.self) { try PrivateKey(pem: text) }
    }
}
