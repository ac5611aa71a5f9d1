import Client
import Digest
import HTTP
import Reactor
import Verification

/// The requests of `--workload call`, and what their responses have to be.
package struct CallWorkload: BenchRequests {
    package typealias Kind = BenchWorkload.Kind

    /// A node may acknowledge the four status callbacks before they are in the log.
    let recordedCallbacks: ClosedRange<UInt64> = 2...6

    /// A request before and after its signature, and the text that is signed; an open has no signature.
    private typealias Parts = (head: CallTemplate, signed: CallTemplate?, rest: CallTemplate)

    /// By node and kind.
    private let requests: [[Kind: Parts]]
    private let key: HMACKey
    private let run: UInt64
    private let opened, gathers, redirects: CallTemplate

    private static let account = "AC" + String(repeating: "0", count: 32)
    private static let variables = BenchCall.variables.map { "\"\($0.name)\":\"\($0.value)\"" }
        .joined(separator: ",")

    /// A workload for nodes with these `Host`s, and with these origins in signatures.
    package init(
        hosts: [String],
        origins: [String],
        ingestToken: String,
        twilioSecret: String,
        run: UInt64
    ) {
        self.run = run
        key = HMACKey(algorithm: .sha1, key: Array(twilioSecret.utf8))
        let call = BenchCall(BenchCall.sample, run: run)
        // One time for the whole run, so that a retry has the same bytes.
        let date = IMFFixdate.string(secondsSinceEpoch: Clock.wallMilliseconds() / 1000)
        requests = zip(hosts, origins).map { host, origin in
            var requests: [Kind: Parts] = [:]
            for kind in BenchCall.steps {
                let (head, signed, body) =
                    kind == .open
                    ? Self.open(call, token: ingestToken)
                    : Self.callback(kind, of: call, at: origin, time: "\(date.dropLast(3))+0000")
                let rest = "\r\nHost: \(host)\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
                requests[kind] = (
                    CallTemplate(head), signed.map(CallTemplate.init), CallTemplate(rest)
                )
            }
            return requests
        }
        opened = CallTemplate(
            #"{"attempt":"\#(call.attempt)","flow":"login","subject":"\#(call.subject)""#
        )
        gathers = CallTemplate("action=\"../twilio/\(call.attempt)?step=1")
        redirects = CallTemplate(
            "<Response><Redirect method=\"POST\">\(call.target)</Redirect></Response>"
        )
    }

    func attemptName(_ number: Int) -> String { BenchCall(number, run: run).attempt }

    package func append(_ kind: Kind, attempt: Int, node: Int, to bytes: inout [UInt8]) {
        guard let (head, signed, rest) = requests[node][kind] else { return }
        head.append(for: attempt, to: &bytes)
        if let signed { bytes += Base64.encode(key.authenticate(signed.bytes(for: attempt))) }
        rest.append(for: attempt, to: &bytes)
    }

    private static func open(_ call: BenchCall, token: String) -> (String, String?, String) {
        let head = """
            PUT /v1/attempts/\(call.attempt) HTTP/1.1\r
            Authorization: Bearer \(token)\r
            Content-Type: application/json
            """
        let body = """
            {"flow":"login","subject":"\(call.subject)","variables":{\(variables)},\
            "challenge":{"digits":"\(BenchCall.digits)"},"targets":{"verified":"\(call.target)"}}
            """
        return (head, nil, body)
    }

    private static func callback(_ kind: Kind, of call: BenchCall, at origin: String, time: String)
        -> (String, String?, String)
    {
        let progress = BenchCall.progress(kind)
        var path = "/v1/callbacks/twilio/\(call.attempt)"
        var form = [
            ("AccountSid", account), ("ApiVersion", "2010-04-01"), ("CallSid", call.call),
            ("CallStatus", progress?.word ?? "in-progress"), ("Direction", "outbound-api"),
            ("From", "+12025550100"), ("To", "+12025550101"),
        ]
        if let progress {
            form += [
                ("CallbackSource", "call-progress-events"),
                ("SequenceNumber", "\(progress.sequence)"), ("Timestamp", time),
            ]
        } else if kind != .voice {
            path += "?step=1"
            form.append(("Digits", BenchCall.digits))
        }
        let head = """
            POST \(path) HTTP/1.1\r
            Content-Type: application/x-www-form-urlencoded\r
            X-Twilio-Signature:\u{20}
            """
        return (
            head, origin + path + form.sorted(by: <).map(+).joined(),
            form.map { "\($0)=\(PercentEncoding.encode($1.utf8))" }.joined(separator: "&")
        )
    }

    /// Judges a response; `isRetried` means that an earlier try got none, but may have been carried out.
    package func judge(
        _ answer: BenchAnswer,
        in bytes: [UInt8],
        to kind: Kind,
        attempt: Int,
        isRetried: Bool
    ) -> BenchWorkload.Judgement {
        if answer.status == 503 || answer.status == 408 { return .unavailable }
        let body = bytes[answer.body]
        if kind == .open {
            guard answer.status == 201 || answer.status == 200 && isRetried else { return .wrong }
            return body.starts(with: opened.bytes(for: attempt)) ? .right : .wrong
        }
        guard answer.status == 200 else { return .wrong }
        let isStatus = BenchCall.progress(kind) != nil
        switch answer.disposition {
        case .accepted: guard kind != .completed else { return .wrong }
        // The digits have decided the attempt before the call ends.
        case .late: guard kind == .completed else { return .wrong }
        case .repeated: guard isRetried else { return .wrong }
        case .none:
            if answer.isHold { return .unavailable }
            guard isStatus, answer.isQueued else { return .wrong }
        case .other: return .wrong
        }
        if kind == .voice {
            // The prompt is the cluster's own.
            let isGather = body.starts(with: "<Response><Gather ".utf8)
            let action = gathers.bytes(for: attempt)
            return isGather && body.indices.contains { body[$0...].starts(with: action) }
                ? .right : .wrong
        }
        let expected = isStatus ? Array("<Response/>".utf8) : redirects.bytes(for: attempt)
        return body.elementsEqual(expected) ? .right : .wrong
    }
}

extension CallWorkload {
    init(_ file: ClusterFile) throws(CommandFailure) {
        self.init(
            hosts: file.nodes.compactMap(\.origin).map(HTTPClient.authority),
            origins: file.nodes.map(\.public),
            ingestToken: try file.tokens.ingest,
            twilioSecret: try file.twilioSecret(),
            run: .random(in: 1 ... .max)
        )
    }
}
