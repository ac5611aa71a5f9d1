import Digest
import Foundation
import Testing

@Suite("RSA signatures")
struct RSAPrivateKeyTests {
    /// Runs a shell command with `$KEY` set, and returns its output.
    private func run(_ command: String, key: String = "") throws -> [UInt8] {
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/bin/bash")
        process.arguments = ["-c", command]
        process.environment = ProcessInfo.processInfo.environment.merging(["KEY": key]) { $1 }
        (process.standardOutput, process.standardError) = (output, FileHandle.nullDevice)
        try process.run()
        defer { process.waitUntilExit() }
        return Array(try #require(try output.fileHandleForReading.readToEnd()))
    }

    private func key(_ arguments: String) throws -> String {
        String(decoding: try run("openssl \(arguments)"), as: UTF8.self)
    }

    @Test("signs like the openssl command", arguments: ["", "-traditional"])
    func signature(format: String) throws {
        let pem = try key("genrsa \(format) 2048")
        let expected = try run(#"printf abc | openssl dgst -sha256 -sign <(echo "$KEY")"#, key: pem)
        for text in [pem, pem.replacing("\n", with: "\r\n")] {
            #expect(RSAPrivateKey(pem: text)?.sign(Array("abc".utf8)) == expected)
        }
        #expect(RSAPrivateKey(pem: String(pem.prefix(400))) == nil)
    }

    @Test(
        "refuses a short, encrypted, public or other key",
        arguments: [
            "genrsa 1024", "genrsa -aes128 -passout pass:secret 2048", "genpkey -algorithm ed25519",
            "genrsa 2048 | openssl pkey -pubout", "version",
        ]
    )
    func refusal(arguments: String) throws {
        #expect(RSAPrivateKey(pem: try key(arguments)) == nil && RSAPrivateKey(pem: "") == nil)
    }
}
