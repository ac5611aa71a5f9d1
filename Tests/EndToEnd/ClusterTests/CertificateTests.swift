@testable import TestSupport
import ConfigurationIO
import FoundationEssentials
import Glibc
import HTTP
import TLS
import Testing

/// A bank's service that is known by its own CA, and demands a client certificate of it.
private struct Bank {
    let authority: TLSIdentity
    let service: FakeChecker

    init(days: Int = 400, demandsCertificate: Bool = true) throws {
        authority = try TLSIdentity.authority(organization: "Bank", days: days)
        let own = try authority.issue("service", names: [.address("127.0.0.1")], days: days)
        service = try FakeChecker(
            tls: demandsCertificate
                ? .mutual(own, trusting: TrustStore([authority.certificate])) : .server(own)
        )
    }

    static let settings = "ca: 'bank.pem', certificate: 'client.pem', key: 'client.key'"

    func issueClientCertificate(to cluster: LocalCluster, days: Int) throws {
        try cluster.write(authority.certificate.pem, to: "bank.pem")
        let client = try authority.issue("verdict", names: [.dns("verdict.test")], days: days)
        try cluster.write(client, to: "client")
    }

    func awaitDelivery() throws { try service.next().answer(204, "") }
}

extension LocalCluster {
    fileprivate func checkConfiguration(_ variables: [String: String] = [:]) throws -> (
        status: Int32, output: String, errors: String
    ) {
        try command(["check-config", configuration(of: 1)], variables)
    }

    fileprivate func reloadNode() throws -> (status: Int32, output: String, errors: String) {
        try command("reload", "\(child(1).process)")
    }

    fileprivate func statusText() throws -> String {
        try command("status", "--cluster", clusterFile).output
    }

    fileprivate func expiry(of use: String) throws -> Int {
        try Int(gauge("verdict_certificate_expiry_timestamp_seconds{use=\"\(use)\"}", at: 1))
    }

    fileprivate func startAndWait(_ variables: [String: String] = [:]) throws {
        try start(1, variables: variables)
        try awaitReady()
    }

    /// Has the cluster's CA sign node 1's names for a key of this kind.
    fileprivate func reissue(key: String, extensions: String? = nil) throws {
        let names = try "subjectAltName=URI:" + identity("node-1").certificate.uris[0]
        try shell(
            """
            openssl req -new -newkey \(key) -nodes -keyout node-1.key -subj /CN=node-1.bank.test -out request
            echo '\(extensions ?? names)' >extensions
            openssl x509 -req -in request -CA ca.pem -CAkey ca.key -days 90 -extfile extensions -out node-1.pem
            """
        )
    }
}

extension ClusterTests {
    @Suite("certificates")
    struct Certificates {
        // MARK: One bad file stops nothing else

        @Test(
            "a webhook's expired certificate holds up no reload or start, and its renewal resumes deliveries",
            arguments: [true, false]
        )
        func expiredClientCertificate(expiresInUse: Bool) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank()
                try bank.issueClientCertificate(to: cluster, days: 1)
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                try cluster.add(clients: ["gone": "scopes: ['read']"])
                let clock = try WrongClock(in: cluster.directory)
                try cluster.startAndWait(clock.variables)
                if expiresInUse {
                    try clock.advance(hours: 48)
                } else {
                    try bank.issueClientCertificate(to: cluster, days: -1)
                }

                let uri = try cluster.identity("node-1").certificate.uris[0]
                let renewed = try cluster.identity("ca").issue("node", names: [.uri(uri)], days: 77)
                try cluster.write(renewed, to: "node-1")
                try cluster.edit(cluster.secretsFile) { $0.replacing("of-gone", with: "of-next") }
                let reload = try cluster.reloadNode()
                #expect(reload.status == 0 && reload.errors.contains("client.pem: expired at"))
                #expect(try cluster.send(as: "gone", "GET", "/v1/feed").status == 401)
                #expect(try cluster.expiry(of: "peer") == renewed.certificate.validUntil)

                try bank.issueClientCertificate(to: cluster, days: -1)
                let check = try cluster.checkConfiguration()
                #expect(check.status == 0 && check.errors.contains("client.pem: expired at"))
                try cluster.startAndWait()
                try cluster.addOutcomes(0..<1)
                try bank.issueClientCertificate(to: cluster, days: 90)
                try bank.awaitDelivery()
            }
        }

        @Test(
            "an expired client certificate does not displace one that works",
            arguments: [true, false]
        )
        func workingCertificateStays(hasNewPath: Bool) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank()
                try bank.issueClientCertificate(to: cluster, days: 90)
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                try cluster.startAndWait()
                try bank.issueClientCertificate(to: cluster, days: -1)
                if hasNewPath {
                    try cluster.shell("mv client.pem next.pem")
                    try cluster.edit(cluster.configuration(of: 1)) {
                        $0.replacing("client.pem", with: "next.pem")
                    }
                }
                let reload = try cluster.reloadNode()
                // Other settings may belong to the new path, so none of them is applied.
                #expect(reload.errors.contains("expired at") && (reload.status != 0) == hasNewPath)
                try cluster.addOutcomes(0..<1)
                try bank.awaitDelivery()
            }
        }

        @Test(
            "a service's missing file is refused",
            arguments: ["bank.pem", "client.pem", "client.key"]
        )
        func missingFile(name: String) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank()
                try bank.issueClientCertificate(to: cluster, days: 90)
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                try cluster.startAndWait()
                try cluster.shell("rm \(name)")
                let check = try cluster.checkConfiguration()
                #expect(check.status == 2 && check.errors.contains(name))
                #expect(try cluster.reloadNode().status != 0)
                try cluster.addOutcomes(0..<1)
                try bank.awaitDelivery()
            }
        }

        @Test("a key with which no handshake succeeds is refused, and the old files stay in use")
        func unusableKey() throws {
            try withCluster(nodes: 1) { cluster in
                let expiry = try cluster.expiry(of: "peer")
                try cluster.reissue(key: "ec -pkeyopt ec_paramgen_curve:secp256k1")
                let check = try cluster.checkConfiguration()
                #expect(check.status == 2, "\(check)")
                #expect(check.errors.contains("node-1.pem: cannot complete a handshake"))
                #expect(try cluster.reloadNode().errors.contains("cannot complete a handshake"))
                #expect(try cluster.expiry(of: "peer") == expiry)
            }
        }

        @Test("an HTTPS key that only some clients can use gets a warning, and the node starts")
        func unusualHTTPSKey() throws {
            try withCluster(nodes: 1, starts: false, https: true) { cluster in
                try cluster.shell(
                    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:secp256k1 -nodes "
                        + "-subj /CN=node.bank.test -keyout https.key -out https.pem"
                )
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing(
                        /\n *tls: \{.*?\}/,
                        with: "\ntls: { certificate: 'https.pem', key: 'https.key' }"
                    )
                }
                let check = try cluster.checkConfiguration()
                #expect(check.status == 0, "\(check)")
                #expect(check.errors.contains("https.pem: cannot complete a handshake"))
                try cluster.start(1)
                try cluster.awaitLog("message=started", at: 1)
            }
        }

        @Test("a CA that is too weak for the system's policy is refused")
        func weakAuthority() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.shell(
                    "openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -subj /CN=root -out ca.pem"
                )
                try cluster.reissue(key: "ec -pkeyopt ec_paramgen_curve:P-256")
                #expect(try cluster.checkConfiguration().status == 0)
                try cluster.write(
                    """
                    openssl_conf = main
                    [main]
                    ssl_conf = ssl
                    [ssl]
                    system_default = policy
                    [policy]
                    CipherString = DEFAULT@SECLEVEL=3

                    """,
                    to: "policy.cnf"
                )
                let check = try cluster.checkConfiguration([
                    "OPENSSL_CONF": cluster.directory + "/policy.cnf"
                ])
                #expect(check.status == 2 && check.errors.contains("key too small"), "\(check)")
            }
        }

        @Test("keys of the usual kinds are accepted", arguments: ["rsa:2048", "ed25519"])
        func usualKeys(kind: String) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.reissue(key: kind)
                let check = try cluster.checkConfiguration()
                #expect(check.status == 0, "\(check)")
            }
        }

        @Test("a reload reads only the files that have changed")
        func unchangedFiles() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank()
                try bank.issueClientCertificate(to: cluster, days: 90)
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                try cluster.startAndWait()
                let watch = inotify_init1(Int32(IN_NONBLOCK | IN_CLOEXEC))
                defer { close(watch) }
                for name in ["bank.pem", "ca.pem"] {
                    let path = "\(cluster.directory)/\(name)"
                    try #require(unsafe inotify_add_watch(watch, path, UInt32(IN_ACCESS)) >= 0)
                }
                func reloadReadsAuthorities() throws -> Bool {
                    try #require(try cluster.reloadNode().status == 0)
                    var events = [UInt8](repeating: 0, count: 4096)
                    return unsafe read(watch, &events, events.count) > 0
                }
                #expect(try !reloadReadsAuthorities())
                try cluster.shell("touch client.pem node-1.pem")
                #expect(try !reloadReadsAuthorities())
                try cluster.shell("touch bank.pem")
                #expect(try reloadReadsAuthorities())
            }
        }

        @Test("a reload takes a CA that was added to the system's bundle")
        func systemBundle() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank(demandsCertificate: false)
                try cluster.shell("cp ca.pem system.pem")
                try cluster.add(
                    webhook: "bank",
                    url: bank.service.url,
                    "retry_schedule: [1, 1, 5, 5]"
                )
                try cluster.startAndWait(["SSL_CERT_FILE": cluster.directory + "/system.pem"])
                try cluster.addOutcomes(0..<1)
                try eventually("a delivery fails") {
                    try bank.service.serve()
                    return try cluster.log(1).contains("bad certificate")
                }
                try cluster.edit(cluster.directory + "/system.pem") {
                    $0 + bank.authority.certificate.pem
                }
                #expect(try cluster.reloadNode().status == 0)
                try bank.awaitDelivery()
            }
        }

        @Test("a system's bundle that has become unreadable stays in use")
        func lostSystemBundle() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank(demandsCertificate: false)
                try cluster.write(bank.authority.certificate.pem, to: "system.pem")
                try cluster.add(webhook: "bank", url: bank.service.url, "")
                try cluster.startAndWait(["SSL_CERT_FILE": cluster.directory + "/system.pem"])
                try cluster.shell("rm system.pem")
                let reload = try cluster.reloadNode()
                #expect(reload.status == 0 && reload.errors.contains("system.pem: cannot be read"))
                try cluster.addOutcomes(0..<1)
                try bank.awaitDelivery()
            }
        }

        // MARK: Warnings

        @Test("a CA that verifies only another node counts")
        func authorityOfPeer() throws {
            try withCluster(starts: false) { cluster in
                let other = try TLSIdentity.authority(organization: "Other", days: 200)
                let uri = try cluster.identity("node-3").certificate.uris[0]
                try cluster.write(other.issue("node", names: [.uri(uri)], days: 90), to: "node-3")
                try cluster.edit(cluster.directory + "/ca.pem") { $0 + other.certificate.pem }
                try cluster.startAll()
                try eventually("node 1 watches it") {
                    try cluster.expiry(of: "ca") == other.certificate.validUntil
                }
            }
        }

        @Test("a CA's renewal in the same file counts, and so does the root above it")
        func renewedAuthority() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.shell(
                    """
                    key='-newkey ed25519 -nodes'
                    openssl req -x509 $key -keyout root.key -subj /CN=root -days 500 -out root.pem
                    sign='-CA root.pem -CAkey root.key -subj /CN=issuing'
                    openssl req -x509 $key -keyout ca.key $sign -days 100 -out ca.pem
                    openssl req -x509 -key ca.key $sign -days 900 -out renewed.pem
                    """
                )
                try cluster.reissue(key: "ed25519")
                try cluster.shell("cat renewed.pem root.pem >>ca.pem")
                try cluster.startAndWait()
                #expect(
                    try cluster.expiry(of: "ca") == cluster.identity("root").certificate.validUntil
                )
            }
        }

        @Test(
            "a service's certificate warns in the last quarter of its life, and not before",
            arguments: ["certificate", "ca"]
        )
        func serviceWarning(setting: String) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                // Certificates are valid since yesterday, so these last eight days.
                let bank = try Bank(days: setting == "ca" ? 7 : 400)
                try bank.issueClientCertificate(to: cluster, days: setting == "ca" ? 400 : 7)
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                let clock = try WrongClock(in: cluster.directory)
                try cluster.startAndWait(clock.variables)
                let file = setting == "ca" ? "bank.pem" : "client.pem"
                let certificate = try PEMFiles.certificates("\(cluster.directory)/\(file)")[0]
                #expect(
                    try cluster.expiry(of: "webhooks.bank.\(setting)") == certificate.validUntil
                )
                try clock.advance(hours: 5 * 24 - 1)
                #expect(try !cluster.statusText().contains("expires at"))
                try clock.advance(hours: 5 * 24 + 1)
                try eventually("the status warns") {
                    try cluster.statusText().contains("\(file): expires at")
                }
            }
        }

        @Test("an unused CA that has expired raises no warning")
        func unusedAuthority() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let valid = try cluster.identity("ca").certificate
                let expired = try TLSIdentity.authority(organization: "Former", days: -1)
                    .certificate
                try cluster.write(expired.pem + valid.pem, to: "ca.pem")
                let bank = try Bank()
                try bank.issueClientCertificate(to: cluster, days: 400)
                try cluster.write(expired.pem + bank.authority.certificate.pem, to: "bank.pem")
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                try cluster.startAndWait()
                #expect(try cluster.expiry(of: "ca") == valid.validUntil)
                #expect(try !cluster.checkConfiguration().errors.contains("expire"))
                #expect(try !cluster.statusText().contains("expire"))
            }
        }

        @Test("a service's CA counts while it is in use, although its successor is in the file")
        func authorityInUse() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank(days: 100)
                try bank.issueClientCertificate(to: cluster, days: 90)
                let successor = try TLSIdentity.authority(organization: "Next", days: 900)
                    .certificate
                try cluster.write(successor.pem + bank.authority.certificate.pem, to: "bank.pem")
                try cluster.add(webhook: "bank", url: bank.service.url, Bank.settings)
                let clock = try WrongClock(in: cluster.directory)
                try cluster.startAndWait(clock.variables)
                try cluster.addOutcomes(0..<1)
                try bank.awaitDelivery()
                #expect(
                    try cluster.expiry(of: "webhooks.bank.ca")
                        == bank.authority.certificate.validUntil
                )
                try clock.advance(hours: 2)
                #expect(try cluster.expiry(of: "webhooks.bank.ca") == successor.validUntil)
            }
        }

        @Test("a new certificate with a short life does not warn", arguments: [1, 6])
        func shortLife(days: Int) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let issue = ["certificate", "issue", "--dir", cluster.directory, "--node", "1"]
                #expect(try cluster.command(issue + ["--days", "\(days)"]).status == 0)
                try cluster.startAndWait()
                #expect(try !cluster.checkConfiguration().errors.contains("expire"))
                #expect(try cluster.statusText().contains("all is well"))
            }
        }

        @Test("the status gives the TLS reason for a node whose CA the others lack")
        func unknownAuthority() throws {
            try withCluster { cluster in
                let old = try cluster.identity("ca").certificate
                let uri = try cluster.identity("node-3").certificate.uris[0]
                let new = try TLSIdentity.authority(organization: "Next", days: 400)
                try cluster.write(new.issue("node", names: [.uri(uri)], days: 90), to: "next")
                try cluster.write(old.pem + new.certificate.pem, to: "both.pem")
                try cluster.edit(cluster.configuration(of: 3)) {
                    $0.replacing("\"ca.pem\"", with: "\"both.pem\"")
                        .replacing("\"node-3.", with: "\"next.")
                }
                try cluster.start(3)
                try eventually("the status names the cause") {
                    let status = try cluster.statusText()
                    return status.contains("node 1 to node 3: ")
                        && status.contains("bad certificate")
                        && !status.contains("firewall")
                }
            }
        }

        // MARK: A company's set-up

        @Test("a checker gets the client certificate")
        func checkerCertificate() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let bank = try Bank()
                try bank.issueClientCertificate(to: cluster, days: 90)
                try cluster.configureChecker(url: bank.service.url, settings: Bank.settings)
                try cluster.start(flows: "pin: { kind: 'code', checker: 'bank' }")
                try cluster.ask("va_1", flow: "pin")
                let sent = try Phone(cluster, "va_1").send(
                    "?step=1",
                    ["Digits": LocalCluster.digits]
                )
                try bank.service.next().answer(right: true)
                try eventually("the attempt is verified") {
                    try cluster.get("/v1/attempts/va_1", at: 1).text.contains(
                        #""state":"verified""#
                    )
                }
                withExtendedLifetime(sent) {}
            }
        }

        @Test(
            "a message names what is wrong with a file",
            arguments: [
                (
                    "openssl x509 -in ca.pem -outform der >>node-1.pem", 0,
                    "has a certificate in DER"
                ),
                (
                    """
                    openssl crl2pkcs7 -nocrl -certfile ca.pem | sed s/PKCS7/CERTIFICATE/ >chain
                    mv chain ca.pem
                    """, 2, "PKCS #7"
                ),
            ]
        )
        func wrongFormat(script: String, status: Int32, message: String) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.shell(script)
                let check = try cluster.checkConfiguration()
                #expect(check.status == status && check.errors.contains(message), "\(check)")
            }
        }

        @Test("a certificate with only a common name is told so, without advice to set what is set")
        func commonNameOnly() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.reissue(key: "ed25519", extensions: "basicConstraints=CA:FALSE")
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst(
                        "ca: \"ca.pem\"",
                        with: "ca: \"ca.pem\", names: { '1': 'node-1.bank.test' }"
                    )
                }
                let check = try cluster.checkConfiguration()
                #expect(check.status == 2 && check.errors.contains("common name"), "\(check)")
                #expect(!check.errors.contains("or set peer_tls.names"))
            }
        }
    }
}
