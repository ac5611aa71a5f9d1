import API
import HTTP

/// A client's connection: the size of its pieces, a choice of limits, and its bytes.
struct RequestsTarget: FuzzTarget {
    static let name = "requests"
    static let dictionaryFolders = ["HTTP", "Routing"]

    /// The usual limits, and ones that a short input can exceed.
    private let limits: [MessageLimits]

    init() {
        var tight = MessageLimits()
        tight.firstLineBytes = 64
        tight.headerBytes = 256
        tight.headerCount = 4
        tight.bodyBytes = 32
        tight.chunkExtensionBytes = 8
        limits = [MessageLimits(), tight]
    }

    func seeds() -> [[UInt8]] {
        let host = "HTTP/1.1\r\nHost: a\r\n"
        let messages = [
            "\r\nGET /v1/feed?after=7&wait=1 \(host)Authorization: Bearer abc\r\n\r\n",
            "PUT /v1/attempts/va_1 \(host)Content-Length: 2\r\nExpect: 100-continue\r\n\r\n{}",
            "POST /v1/callbacks/twilio/va_1 \(host)Transfer-Encoding: chunked\r\n\r\n"
                + "5;a=b\r\nhello\r\nA\r\n0123456789\r\n0\r\nTrailer: x\r\n\r\n",
            "POST /v1/attempts/va_1/callbacks \(host)Idempotency-Key: \"k-1\"\r\n"
                + "Content-Type: application/json; charset=utf-8\r\nPrefer: wait=5\r\n\r\n",
            "GET http://a:80/v1/cluster/members/2 \(host)\r\nHEAD /console/ \(host)Connection: close\r\n\r\n",
            "OPTIONS * HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
        ]
        return messages.map { [0, 0] + $0.bytes }
    }

    func run(_ input: [UInt8]) throws -> Bool {
        var rest = input[...]
        let pieceSize = Int(rest.takeByte()) + 1
        let limits = rest.take(oneOf: limits)
        let whole = Connection([rest], limits)
        let split = Connection(rest.pieces(of: pieceSize), limits)
        try check(
            whole.requests.map(\.comparable) == split.requests.map(\.comparable)
                && (whole.error == nil) == (split.error == nil),
            "pieces give the same requests as the whole"
        )
        for request in whole.requests {
            try check(request.body.count <= limits.bodyBytes, "a body is within its limit")
            readFields(of: request)
        }
        return whole.error == nil && !whole.requests.isEmpty
    }

    /// What a node reads before it knows the client.
    private func readFields(of request: Request) {
        _ = Route.match(request.method, request.target).problem?.response
        _ = try? Form(queryOf: request)
        _ = try? HoldLimit.read(request)
        _ = request.headers.hasMediaType("application/json")
        _ = request.headers.firstBytes("authorization").flatMap { BearerToken.parse($0) }
        _ = request.headers.first("idempotency-key").flatMap(IdempotencyKey.parse)
    }
}

/// All that the parser makes of a connection's bytes.
private struct Connection {
    var requests: [Request] = []
    var error: MessageError?

    init(_ pieces: [ArraySlice<UInt8>], _ limits: MessageLimits) {
        var parser = RequestParser(limits: limits)
        var pieces = pieces[...]
        while error == nil {
            switch parser.next() {
            case .request(let request): requests.append(request)
            case .failed(let failure): error = failure
            case .sendContinue: break
            case .needsMore:
                guard let piece = pieces.popFirst() else { return }
                parser.feed(piece)
            }
        }
    }
}

extension Request {
    fileprivate var comparable: [[UInt8]] {
        [method.name.bytes, target.bytes, body, [keepsAlive ? 1 : 0]] + headers.comparable
    }
}
