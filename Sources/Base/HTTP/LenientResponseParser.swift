import Text

/// Reads one response of somebody else's server, which may bend the rules.
///
/// Once the final status is known there is a response, whatever follows: the server has acted on the request.
package struct LenientResponseParser: Sendable {
    private enum State {
        case statusLine
        case fields(isInterim: Bool)
        case fixedBody(left: Int)
        case chunkedBody
        case untilClose
        case ended
    }

    /// For all heads together, so that interim responses cannot go on for ever.
    private static let maxHeadBytes = 64 * 1024

    /// What has arrived so far; nil before the final status line.
    package private(set) var response: Response?
    /// False if the head or the body is cut off, malformed or over its limit.
    package private(set) var isComplete = false
    /// Whether the connection may carry another request.
    package private(set) var keepsAlive = false
    private var limits = MessageLimits()
    private let headOnly: Bool
    private var state = State.statusLine
    private var buffer: [UInt8] = []
    private var position = 0
    private var headBytes = 0
    private var line: [UInt8] = []
    private var fields: [(name: String, value: String)] = []
    private var mayKeepAlive = true
    private var chunks = ChunkedDecoder()

    /// `headOnly` says that no body follows, as after `HEAD` and `CONNECT`.
    package init(maxBodyBytes: Int, headOnly: Bool = false) {
        limits.bodyBytes = maxBodyBytes
        self.headOnly = headOnly
    }

    /// - Returns: whether the response has ended.
    /// - Throws: only before the final status is known.
    package mutating func feed(_ bytes: some Collection<UInt8>) throws(MessageError) -> Bool {
        buffer.removeSubrange(..<position)
        position = 0
        buffer.append(contentsOf: bytes)
        do throws(MessageError) {
            while try advance() {}
        } catch {
            guard response != nil else { throw error }
            state = .ended
        }
        guard case .ended = state else { return false }
        keepsAlive = isComplete && mayKeepAlive && position == buffer.count
        return true
    }

    /// The server has closed the connection in good order.
    package mutating func finish() {
        if case .untilClose = state { isComplete = true }
    }

    /// - Returns: whether another step may follow without more bytes.
    private mutating func advance() throws(MessageError) -> Bool {
        switch state {
        case .statusLine:
            guard let line = try takeLine() else { return false }
            if !line.isEmpty { try readStatus(line) }
        case .fields(let isInterim):
            guard let line = try takeLine() else { return false }
            if isInterim {
                if line.isEmpty { state = .statusLine }
            } else if line.isEmpty {
                try beginBody()
            } else {
                readField(line)
            }
        case .fixedBody(let left):
            let rest = left - (try takeBody(atMost: left))
            if rest == 0 { complete() } else { state = .fixedBody(left: rest) }
            return false
        case .chunkedBody:
            guard var current = response.take() else { return false }
            defer { response = current }
            if try chunks.decode(buffer, from: &position, into: &current.body, limits: limits) {
                complete()
            }
            return false
        case .untilClose:
            _ = try takeBody(atMost: .max)
            return false
        case .ended: return false
        }
        return true
    }

    /// A bare line feed ends a line too, and control bytes become spaces (RFC 9110 §5.5).
    private mutating func takeLine() throws(MessageError) -> [UInt8]? {
        while position < buffer.count {
            let byte = buffer[position]
            position += 1
            headBytes += 1
            guard headBytes <= Self.maxHeadBytes else {
                throw MessageError(431, "the head is over \(Self.maxHeadBytes / 1024) KiB")
            }
            guard byte != .lineFeed else {
                defer { line = [] }
                return line
            }
            if byte != .carriageReturn { line.append(byte < 0x20 || byte == 0x7f ? .space : byte) }
        }
        return nil
    }

    private mutating func readStatus(_ line: [UInt8]) throws(MessageError) {
        let words = line.split(separator: .space)
        guard words.count >= 2, words[0].starts(with: "HTTP/1.".utf8), words[1].count == 3,
            let status = Int(Self.text(words[1])), status >= 100, status != 101
        else { throw MessageError(400, "an invalid status line") }
        state = .fields(isInterim: status < 200)
        guard status >= 200 else { return }
        response = Response(status: status)
        mayKeepAlive = words[0].last != UInt8(ascii: "0")
    }

    private mutating func readField(_ line: [UInt8]) {
        if line[0] == .space, !fields.isEmpty {
            // A folded line continues the last value (RFC 9112 §5.2).
            let separator = fields[fields.count - 1].value.isEmpty ? "" : " "
            fields[fields.count - 1].value += separator + Self.text(line[...])
        } else if let colon = line.firstIndex(of: UInt8(ascii: ":")) {
            fields.append((Self.text(line[..<colon]).lowercased(), Self.text(line[(colon + 1)...])))
        } else {
            mayKeepAlive = false
        }
    }

    /// Follows RFC 9112 §6.3.
    private mutating func beginBody() throws(MessageError) {
        guard let status = response?.status else { return }
        let headers = Headers(fields.map { ($0.name, $0.value) })
        response = Response(
            status: status,
            contentType: headers.first("content-type"),
            headers: headers
        )
        let codings = headers.items("transfer-encoding")
        let lengths = Set(headers.items("content-length"))
        if headers.items("connection").contains("close") || !codings.isEmpty && !lengths.isEmpty {
            mayKeepAlive = false
        }
        if headOnly || status == 204 || status == 304 {
            complete()
        } else if codings.last == "chunked" {
            state = .chunkedBody
        } else if codings.isEmpty, let text = lengths.first {
            guard lengths.count == 1, let length = Int(text), length >= 0 else {
                throw MessageError(400, "an invalid Content-Length")
            }
            state = .fixedBody(left: length)
        } else {
            state = .untilClose
        }
    }

    private mutating func takeBody(atMost limit: Int) throws(MessageError) -> Int {
        let offered = min(limit, buffer.count - position)
        let taken = min(offered, limits.bodyBytes - (response?.body.count ?? 0))
        response?.body.append(contentsOf: buffer[position..<position + taken])
        position += taken
        guard taken == offered else { throw MessageError(413, "the body is too large") }
        return taken
    }

    private mutating func complete() { (state, isComplete) = (.ended, true) }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        var trimmed = bytes.drop { $0 == .space }
        while trimmed.last == .space { trimmed.removeLast() }
        return String(asciiOnly: trimmed)
    }
}
