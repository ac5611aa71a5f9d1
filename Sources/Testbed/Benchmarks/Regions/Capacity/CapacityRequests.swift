import Client
import Digest
import HTTP
import Reactor

/// The bytes of a backend's opens and of Twilio's callbacks; `node` is an index into the cluster file's nodes.
///
/// `Endpoint` and `TwiMLClient` are built without optimisation, and would take the nodes' processor time.
struct CapacityRequests {
    enum Callback {
        case status(BenchWorkload.Kind)
        /// Asks for the next document.
        case document(digits: String? = nil)
    }

    /// The calls take turns at their carriers, so that no `calls_per_second` is the limit.
    static let prefixes = ["+1500", "+1533", "+1544", "+1566"]
    private static let account = "AC" + String(repeating: "0", count: 32)

    let origins: [String]
    private let hosts: [String]
    private let token: String
    private let key: HMACKey

    init(_ file: ClusterFile) throws(CommandFailure) {
        (origins, hosts) = (file.nodes.map(\.public), file.nodes.map(\.host))
        token = try file.tokens.ingest
        key = HMACKey(algorithm: .sha1, key: Array(try file.twilioSecret().utf8))
    }

    func open(_ attempt: String, number: Int, isChecked: Bool, node: Int) -> [UInt8] {
        let flow = isChecked ? RegionServices.checkedFlow : RegionServices.codeFlow
        let challenge = isChecked ? "" : #""challenge":{"digits":"\#(HonestCaller.code)"},"#
        let body = """
            {"flow":"\(flow)","subject":"\(attempt)",\(challenge)\
            "targets":{"verified":"\(HonestCaller.target)"},"dial":{"to":"\(Self.prefixes[number % Self.prefixes.count])\(5_000_000 + number)"}}
            """
        let head = """
            PUT /v1/attempts/\(attempt) HTTP/1.1\r
            Authorization: Bearer \(token)\r
            Content-Type: application/json
            """
        return bytes(head, Array(body.utf8), node)
    }

    func callback(_ callback: Callback, call: String, target: String, node: Int) -> [UInt8] {
        // In the order of their names, as the signature needs them.
        var form = [
            ("AccountSid", Self.account), ("CallSid", call), ("CallStatus", "in-progress"),
            ("Direction", "outbound-api"), ("From", "+12025550100"), ("To", "+12025550101"),
        ]
        if case .document(let digits?) = callback { form.insert(("Digits", digits), at: 3) }
        if case .status(let kind) = callback, let progress = BenchCall.progress(kind) {
            let date = IMFFixdate.string(secondsSinceEpoch: Clock.wallMilliseconds() / 1000)
            let order = [
                ("SequenceNumber", "\(progress.sequence)"),
                ("Timestamp", "\(date.dropLast(3))+0000"),
            ]
            form[2].1 = progress.word
            form.insert(contentsOf: order, at: 5)
            form.insert(("CallbackSource", "call-progress-events"), at: 3)
        }
        var (signed, body) = (Array((origins[node] + target).utf8), [UInt8]())
        for (name, value) in form {
            signed += name.utf8
            signed += value.utf8
            if !body.isEmpty { body.append(UInt8(ascii: "&")) }
            body += name.utf8
            body.append(UInt8(ascii: "="))
            // All that these values need; `PercentEncoding` took a quarter of the benchmark's time.
            for byte in value.utf8 {
                switch byte {
                case UInt8(ascii: "+"): body += "%2B".utf8
                case UInt8(ascii: " "): body.append(UInt8(ascii: "+"))
                default: body.append(byte)
                }
            }
        }
        let head = """
            POST \(target) HTTP/1.1\r
            Content-Type: application/x-www-form-urlencoded\r
            X-Twilio-Signature: \(Base64.string(key.authenticate(signed)))
            """
        return bytes(head, body, node)
    }

    private func bytes(_ head: String, _ body: [UInt8], _ node: Int) -> [UInt8] {
        let rest = "\r\nHost: \(hosts[node])\r\nContent-Length: \(body.count)\r\n\r\n"
        return Array((head + rest).utf8) + body
    }
}
