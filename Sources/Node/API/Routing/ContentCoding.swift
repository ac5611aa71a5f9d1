import HTTP

/// Refuses compressed bodies, which would otherwise look like bad syntax or a bad signature.
enum ContentCoding {
    /// A problem repeats no text from a request, so it names only these.
    private static let known = ["gzip", "x-gzip", "deflate", "br", "zstd", "compress"]
    /// Some clients put the character set into `Content-Encoding`.
    private static let plain = ["identity", "none", "utf-8", "utf8", "us-ascii", "iso-8859-1"]

    static func check(_ request: Request) throws(Problem) {
        guard !request.body.isEmpty, request.headers.count("content-encoding") > 0 else { return }
        let codings = request.headers.items("content-encoding")
        guard let coding = codings.first(where: { !plain.contains($0) }) else { return }
        let name = known.contains(coding) ? "the encoding \(coding)" : "this encoding"
        var problem = Problem(
            .unsupportedType,
            "\(name) is not supported; send the body uncompressed"
        )
        problem.field = "Content-Encoding"
        problem.headers = [Problem.Header(name: "Accept-Encoding", value: "identity")]
        throw problem
    }
}
