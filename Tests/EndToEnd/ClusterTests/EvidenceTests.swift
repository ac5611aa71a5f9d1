@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

private typealias Output = (status: Int32, output: String, errors: String)

extension LocalCluster {
    fileprivate var auditState: String { directory + "/audit.json" }

    fileprivate func evidence(_ words: String...) throws -> Output {
        try command(["evidence"] + words + ["--cluster", clusterFile])
    }

    fileprivate func audit(_ words: String...) throws -> Output {
        try command(["evidence", "audit", "--state", auditState, "--cluster", clusterFile] + words)
    }

    /// Writes a text to a file of the cluster's directory, and returns the path.
    fileprivate func save(_ text: String, as name: String) throws -> String {
        try Data(text.utf8).write(to: URL(filePath: "\(directory)/\(name)"))
        return "\(directory)/\(name)"
    }

    fileprivate func verify(_ file: String, keys: String, _ words: String...) throws -> Output {
        let paths = [try save(file, as: "file"), "--keys", try save(keys, as: "keys")]
        return try command(["evidence", "verify"] + paths + words)
    }
}

private func expect(
    _ result: Output,
    _ status: Int32,
    _ parts: String...,
    sourceLocation: SourceLocation = #_sourceLocation
) {
    let text = result.output + result.errors
    #expect(
        result.status == status && parts.allSatisfy { text.contains($0) },
        "\(result.status): \(text)",
        sourceLocation: sourceLocation
    )
}

extension ClusterTests {
    @Suite("evidence of real clusters")
    struct Evidence {
        @Test("exported evidence verifies with all nodes stopped, also after a key rotation")
        func offline() throws {
            try withCluster { cluster in
                let body = LocalCluster.openBody.replacingFirst("user-", with: #"\u202euser-"#)
                #expect(try cluster.open("va_0", at: 1, body: body).status == 201)
                expect(try cluster.evidence("export", "va_0"), 1, "still open")
                _ = try cluster.twilio(.gathered(LocalCluster.digits), of: "va_0", at: 2)
                let oldKeys = try cluster.evidence("keys").output
                let old = try cluster.evidence("export", "va_0").output

                var seed = 10
                try cluster.edit(cluster.secretsFile) {
                    $0.replacing(/(cluster_keys|"\d"): \[/) { match in
                        seed += 1
                        return "\(match.0)\"\(String(repeating: "0f", count: 31))\(seed)\", "
                    }
                }
                for node in cluster.numbers { try cluster.signal(node, SIGHUP) }
                let keys: String = try eventually("node 2 lists the new keys") {
                    let keys = try cluster.get("/v1/checkpoint/keys", at: 2, token: nil).text
                    return keys.split(separator: "\n").count == 8 ? keys : nil
                }
                cluster.kill(1)
                let new = try cluster.evidence("export", "va_0").output
                for node in cluster.numbers { cluster.kill(node) }

                for file in [old, new] {
                    let proved = try cluster.verify(file, keys: keys)
                    expect(proved, 0, "va_0 ended as verified", "digits callback from twilio")
                    expect(proved, 0, #"\u202euser-8472"#, "CA0000", " of 3 nodes")
                }
                expect(try cluster.verify(old, keys: oldKeys, "--json"), 0, #""proved":true"#)
                expect(try cluster.verify(new, keys: oldKeys), 1, "signatures:", "unknown key")
                expect(try cluster.verify(new, keys: keys, "--quorum", "3"), 1, "too few")
                let cut = try cluster.verify(String(old.dropLast()), keys: keys, "--json")
                expect(cut, 1, #""part":"format""#)
                expect(try cluster.verify(new, keys: "\u{feff}" + keys), 0, "ended as verified")
                expect(
                    try cluster.verify(new.replacing("\n", with: "\r\n"), keys: keys),
                    1,
                    "binary file"
                )
                let wide = cluster.directory + "/wide"
                try keys.write(toFile: wide, atomically: false, encoding: .utf16)
                expect(
                    try cluster.command(["evidence", "verify", wide, "--keys", wide]),
                    2,
                    "save it as UTF-8"
                )
                let endless = ["/dev/zero", "--keys", cluster.directory + "/keys"]
                expect(try cluster.command(["evidence", "verify"] + endless), 1, "more than")
                let encoded = try #require(old.firstMatch(of: /extra (\S+)/)).1
                let extra = try #require(Data(base64Encoded: String(encoded)))
                #expect(!Array(extra).contains(Array(LocalCluster.digits.utf8)))
                expect(try cluster.audit(), 3)
            }
        }

        @Test("a cluster without keys decides, and says why it has no evidence")
        func withoutKeys() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.edit(cluster.secretsFile) {
                    $0.replacing(/(cluster_keys|"1"): \[.*\],/, with: "")
                }
                try cluster.start(1)
                try cluster.awaitReady()
                try cluster.addOutcomes(0..<1)
                expect(try cluster.evidence("export", "va_0"), 1, "no evidence keys", "SIGHUP")
                expect(try cluster.audit(), 1, "no evidence keys")
            }
        }

        @Test("the auditor resumes, and detects a restored history that went on differently")
        func restored() throws {
            try withCluster(nodes: 1) { cluster in
                let keys = try cluster.save(cluster.evidence("keys").output, as: "keys")
                expect(try cluster.audit(), 0, "first audit", "keys came from the cluster")
                try cluster.addOutcomes(0..<3)
                let backup = cluster.directory + "/backup"
                expect(
                    try cluster.command("backup", "--to", backup, "--cluster", cluster.clusterFile),
                    0
                )
                expect(try cluster.audit("--keys", keys), 0, "Read 3 outcomes")
                let early = try cluster.text(cluster.auditState)
                try cluster.addOutcomes(3..<5)
                expect(try cluster.audit("--keys", keys), 0, "last audit had 3", "Read 2 outcomes")
                try FileManager.default.removeItem(atPath: cluster.auditState + ".ids")
                expect(try cluster.audit(), 0, "read again", "Read 5 outcomes")
                let saved = try cluster.text(cluster.auditState)
                let oldOrigin = try cluster.feedPage().origin

                cluster.kill(1)
                let data = cluster.dataDirectory(of: 1)
                try FileManager.default.removeItem(atPath: data)
                let name = String(oldOrigin.split(separator: "/")[1])
                let restore = try cluster.command([
                    "restore", "--from", backup, "--data", data, "--node", "1", "--cluster-name",
                    name, "--segment-mib", "1",
                ])
                expect(restore, 0)
                try cluster.start(1)
                try eventually("the feed has its new origin") {
                    try cluster.get("/v1/feed", at: 1).status == 200
                }
                // To the auditor, this looks like a cluster that kept its origin through the restore.
                let disguised = saved.replacing(oldOrigin, with: try cluster.feedPage().origin)
                func audit(from state: String, _ parts: String...) throws {
                    _ = try cluster.save(state, as: "audit.json")
                    let result = try cluster.audit()
                    for part in parts { expect(result, 1, part) }
                    #expect(try cluster.text(cluster.auditState) == state)
                }
                expect(try cluster.audit("--keys", keys), 1, "origin changed", "it has only 3")
                try audit(from: disguised, "was shortened")
                try cluster.addOutcomes(10..<14)
                try audit(from: saved, "after a restore", "continued differently", "new audit")
                try audit(from: early, "after a restore", "still contains the 3")
                try audit(from: disguised, "was rewritten")
            }
        }

        @Test("the auditor skips forgotten outcomes, and allows their IDs to be used again")
        func forgotten() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.configure(state: "retention_days: 1, forget_after_days: 2")
                let clock = try WrongClock(in: cluster.directory)
                try cluster.start(1, variables: clock.variables)
                try cluster.awaitReady()
                try cluster.addOutcomes(0..<2)
                expect(try cluster.audit(), 0)
                try cluster.addOutcomes(2..<4)
                try clock.advance(hours: 96, in: cluster)
                var count = 4
                try eventually("the first items are forgotten") {
                    try cluster.addOutcomes(count..<count + 1)
                    count += 1
                    return try cluster.get("/v1/feed?after=2", at: 1).status == 410
                }
                try cluster.addOutcomes(count..<count + 2)
                try cluster.addOutcomes(0..<1)
                expect(try cluster.audit(), 0, "skipped outcomes 2 to", "1 IDs were used again")
                let fresh = cluster.directory + "/fresh.json"
                expect(try cluster.evidence("audit", "--state", fresh), 0, "skipped outcomes 0 to")
            }
        }
    }
}
