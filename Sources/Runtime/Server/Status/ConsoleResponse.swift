import API
internal import Console
internal import HTTP

/// The responses under `/console`; they depend on no state, so a node serves them in any condition.
enum ConsoleResponse {
    private static let policy = [
        "default-src 'none'", "script-src 'self'", "style-src 'self'", "connect-src 'self'",
        "img-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
        "require-trusted-types-for 'script'",
    ].joined(separator: "; ")

    /// The location is relative, so that it also works behind a proxy that adds a path prefix.
    static var redirect: Response {
        Response(status: 308, headers: Headers([("Location", "console/")]))
    }

    static func file(_ name: String) throws(Problem) -> Response {
        guard let file = ConsoleFile.all[name] else { throw .unknownRoute }
        return Response(
            status: 200,
            contentType: file.contentType,
            headers: Headers([
                ("Content-Security-Policy", policy),
                ("X-Content-Type-Options", "nosniff"),
                ("Referrer-Policy", "no-referrer"),
            ]),
            body: file.bytes
        )
    }
}
