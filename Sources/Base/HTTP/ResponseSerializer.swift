internal import Digest
internal import Text

/// Writes responses in wire form onto the end of a buffer.
package enum ResponseSerializer {
    /// The interim answer to `Expect: 100-continue`.
    package static let continueBytes = Array("HTTP/1.1 100 Continue\r\n\r\n".utf8)

    /// Appends a whole response.
    ///
    /// `date` is in `IMFFixdate` form, cached by the caller since it changes once a second. For a
    /// HEAD request (`headOnly`) the body's length is told and the body is not sent. `lastLines` come from `lines(of:)`.
    package static func append(
        _ response: Response,
        date: String,
        keepAlive: Bool,
        headOnly: Bool = false,
        lastLines: [UInt8] = [],
        into bytes: inout [UInt8]
    ) {
        let hasBody = response.status >= 200 && response.status != 204 && response.status != 304
        let needed = 256 + response.headers.bytes.count + response.body.count
        // Growing by exactly what is needed each time would copy the buffer for every response.
        if bytes.capacity - bytes.count < needed {
            bytes.reserveCapacity(max(bytes.capacity * 2, bytes.count + needed))
        }
        let isUsual = starts.indices.contains(response.status)
        bytes.append(utf8: isUsual ? starts[response.status] : start(response.status))
        bytes.append(utf8: date)
        if let type = response.contentType {
            bytes.append(utf8: "\r\nContent-Type: ")
            append(value: type.utf8.span, into: &bytes)
        }
        if hasBody {
            bytes.append(utf8: "\r\nContent-Length: ")
            append(response.body.count, into: &bytes)
        }
        // Said both ways: a client of HTTP/1.0 keeps the connection only when told so.
        bytes.append(
            utf8: keepAlive ? "\r\nConnection: keep-alive\r\n" : "\r\nConnection: close\r\n"
        )
        append(response.headers, into: &bytes)
        bytes.append(span: lastLines.span)
        bytes.append(utf8: "\r\n")
        if hasBody && !headOnly { bytes.append(span: response.body.span) }
    }

    private static let starts = (0..<600).map(start)

    /// What comes before the date.
    private static func start(_ status: Int) -> String {
        "HTTP/1.1 \(status) \(reason(status))\r\nDate: "
    }

    /// Serializes headers once, for all the responses that have them.
    package static func lines(of headers: Headers) -> [UInt8] {
        var bytes: [UInt8] = []
        append(headers, into: &bytes)
        return bytes
    }

    static func append(_ headers: Headers, into bytes: inout [UInt8]) {
        let text = headers.bytes.span
        for place in headers.places {
            let name = Int(place.name.lowerBound)..<Int(place.name.upperBound)
            invariant(
                text.extracting(name).isToken,
                "header name \(String(bounded: headers.bytes[name])) is no token"
            )
            bytes.append(span: text.extracting(name))
            bytes.append(utf8: ": ")
            let value = Int(place.value.lowerBound)..<Int(place.value.upperBound)
            append(value: text.extracting(value), into: &bytes)
            bytes.append(utf8: "\r\n")
        }
    }

    /// A value may come from outside (a target, a key), so what would end its line is a space here.
    private static func append(value: Span<UInt8>, into bytes: inout [UInt8]) {
        let start = bytes.count
        bytes.append(span: value)
        let range = start..<bytes.count
        guard bytes.span.firstIndex(in: range, below: 0x20, or: 0x7f, 0x7f) < bytes.count else {
            return
        }
        var written = bytes.mutableSpan
        for index in range {
            let byte = written[index]
            if (byte < 0x20 && byte != .tab) || byte == 0x7f { written[index] = .space }
        }
    }

    static func append(_ number: Int, into bytes: inout [UInt8]) {
        invariant(number >= 0, "a negative number in a response: \(number)")
        if number >= 10 { append(number / 10, into: &bytes) }
        bytes.append(UInt8(ascii: "0") + UInt8(number % 10))
    }

    /// The reason phrase; for people, since clients read the number.
    package static func reason(_ status: Int) -> String {
        switch status {
        case 200: "OK"
        case 201: "Created"
        case 202: "Accepted"
        case 204: "No Content"
        case 304: "Not Modified"
        case 308: "Permanent Redirect"
        case 400: "Bad Request"
        case 401: "Unauthorized"
        case 403: "Forbidden"
        case 404: "Not Found"
        case 405: "Method Not Allowed"
        case 408: "Request Timeout"
        case 409: "Conflict"
        case 410: "Gone"
        case 413: "Content Too Large"
        case 414: "URI Too Long"
        case 415: "Unsupported Media Type"
        case 417: "Expectation Failed"
        case 422: "Unprocessable Content"
        case 429: "Too Many Requests"
        case 431: "Request Header Fields Too Large"
        case 500: "Internal Server Error"
        case 501: "Not Implemented"
        case 503: "Service Unavailable"
        case 505: "HTTP Version Not Supported"
        case 507: "Insufficient Storage"
        default: "Status"
        }
    }
}

/// Writes requests in wire form onto the end of a buffer; for clients.
package enum RequestSerializer {
    /// Appends a whole request; `Host` and `Content-Length` are written here.
    package static func append(_ request: Request, host: String, into bytes: inout [UInt8]) {
        bytes.append(utf8: request.method.name)
        bytes.append(.space)
        bytes.append(utf8: request.target)
        bytes.append(utf8: " HTTP/1.1\r\nHost: ")
        bytes.append(utf8: host)
        bytes.append(utf8: "\r\n")
        let takesBody = [.post, .put, .patch].contains(request.method)
        if takesBody || !request.body.isEmpty {
            bytes.append(utf8: "Content-Length: ")
            ResponseSerializer.append(request.body.count, into: &bytes)
            bytes.append(utf8: "\r\n")
        }
        if !request.keepsAlive { bytes.append(utf8: "Connection: close\r\n") }
        ResponseSerializer.append(request.headers, into: &bytes)
        bytes.append(utf8: "\r\n")
        bytes.append(contentsOf: request.body)
    }
}
