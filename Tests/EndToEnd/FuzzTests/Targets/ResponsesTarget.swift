import API
import HTTP
import Outbound
import Providers
import Verification

/// A carrier's, checker's or receiver's response: the size of its pieces, a choice of carrier, and its bytes.
struct ResponsesTarget: FuzzTarget {
    static let name = "responses"
    static let dictionaryFolders = ["HTTP", "Providers"]

    private static let maxBodyBytes = 1024

    private let carriers = CarrierKind.all.map {
        $0.make(CarrierOptions(from: "+15555550100"), CarrierCredentials())
    }

    func seeds() -> [[UInt8]] {
        let framings = [
            "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\ne;a\r\n{\"right\":true}\r\n0\r\nA: b\r\n\r\n",
            "HTTP/1.0 503 Busy\nRetry-After: Thu, 01 Jan 2026 00:00:07 GMT\nA: b\n c\n\nuntil the end",
            "HTTP/1.1 429 Slow\r\nRetry-After: 30\r\nContent-Length: 0\r\n\r\n",
        ]
        let bodies = [
            (200, #"{"access_token":"abc","expires_in":3600}"#),
            (201, #"{"sid":"CA1","uuid":"a-1","id":"1","callId":"c-1"}"#),
            (400, #"{"code":21211,"error":"invalid to","description":"Invalid to: 1"}"#),
            (403, #"{"errors":[{"code":"10010","telnyx_error":{"error_code":"D38"}}]}"#),
            (422, #"{"type":"a#b","invalid_parameters":[{"name":"to"}]}"#),
        ]
        let results = bodies.map { status, body in
            "HTTP/1.1 \(status) A\r\nContent-Type: application/json\r\n\r\n\(body)"
        }
        return framings.map { [0, 0] + $0.bytes }
            + carriers.indices.flatMap { carrier in results.map { [9, UInt8(carrier)] + $0.bytes } }
    }

    func run(_ input: [UInt8]) throws -> Bool {
        var rest = input[...]
        let pieceSize = Int(rest.takeByte()) + 1
        let carrier = rest.take(oneOf: carriers)
        let pieces = rest.pieces(of: pieceSize)
        try check(
            strict([rest]).map(\.comparable) == strict(pieces).map(\.comparable),
            "pieces give the strict parser the same responses as the whole"
        )
        let whole = lenient([rest])
        let split = lenient(pieces)
        try check(
            whole.response?.comparable == split.response?.comparable
                && whole.isComplete == split.isComplete,
            "pieces give the lenient parser the same response as the whole"
        )
        guard let response = whole.response else { return false }
        try check(response.body.count <= Self.maxBodyBytes, "a body is within its limit")
        try classify(response, isComplete: whole.isComplete, by: carrier)
        return whole.isComplete
    }

    private func classify(_ response: Response, isComplete: Bool, by carrier: any Carrier) throws {
        let isSuccess = (200..<300).contains(response.status)
        switch carrier.result(of: response).kind {
        case .placed(let call):
            try check(isSuccess, "only a 2xx places a call")
            try check(call.map { CallID.isValid($0.utf8) } ?? true, "a call's ID is valid")
        // Another carrier may then ring the number.
        case .declined, .blocked: try check(!isSuccess, "a 2xx is no refusal")
        case .unknown: break
        }
        if case .token = OAuthClient.grant(in: response) {
            try check(isSuccess, "only a 2xx grants a token")
        }
        if case .right = CheckMessage.read(.response(response, isComplete: isComplete)).0 {
            try check(
                response.status == 200 && isComplete
                    && response.body.firstRange(of: "true".bytes) != nil,
                "only a complete 200 that says true verifies digits"
            )
        }
        _ = response.retryAfterSeconds(at: Example.now)
    }

    private func lenient(_ pieces: [ArraySlice<UInt8>]) -> LenientResponseParser {
        var parser = LenientResponseParser(maxBodyBytes: Self.maxBodyBytes)
        for piece in pieces {
            guard let hasEnded = try? parser.feed(piece), !hasEnded else { return parser }
        }
        parser.finish()
        return parser
    }

    private func strict(_ pieces: [ArraySlice<UInt8>]) -> [Response] {
        var limits = MessageLimits()
        limits.bodyBytes = Self.maxBodyBytes
        var parser = ResponseParser(limits: limits)
        var responses: [Response] = []
        for piece in pieces {
            parser.feed(piece)
            while case .response(let response, _) = parser.next() { responses.append(response) }
        }
        if case .response(let response, _) = parser.finish() { responses.append(response) }
        return responses
    }
}

extension Response {
    fileprivate var comparable: [[UInt8]] { [String(status).bytes, body] + headers.comparable }
}
