import HTTP
import Providers
import Text
import Verification

/// A platform's callback: choices of platform, sender and URL, and then lines.
///
/// The lines are the query, the stamp, headers up to an empty line, and the body.
struct ProvidersTarget: FuzzTarget {
    static let name = "providers"
    static let dictionaryFolders = ["Providers"]

    private enum Sender: UInt8, CaseIterable {
        /// The target adds a valid signature and URL token, so that the fields are read.
        case platform
        /// The input has to bring its own credentials.
        case stranger
    }

    private static let secret = "the-platform-secret-0001"
    /// The parameters that a step's URL token covers, in their order.
    private static let stepParameters = [
        "step", "silent", "poll", "digest", "shape", "held", "failed", "c", "verdict_agent",
        "verdict_pin",
    ]

    private let attempt: AttemptID
    private let origin: PublicOrigin
    private let platforms: [(Platform, any Provider)]

    init() throws {
        try check(
            Platform.allCases.map(\.rawValue) == providerNames,
            "each provider has a platform"
        )
        attempt = try Example.attempt()
        origin = try require(PublicOrigin(Platform.origin), "the origin is valid")
        platforms = try Platform.allCases.map { ($0, try $0.provider(secret: Self.secret)) }
    }

    func seeds() throws -> [[UInt8]] {
        let queries = [
            "", "step=1&verdict_pin=not9", "poll=2&silent=1&fallback=1",
            "step=1&shape=6&held=1.\(Example.now.milliseconds)&digest="
                + String(repeating: "ab", count: 32),
        ]
        var seeds: [[UInt8]] = []
        for (number, platform) in Platform.allCases.enumerated() {
            func seed(_ sender: Sender, _ query: String, _ headers: String, _ body: String) {
                let text = "\(query)\n\(platform.stamp)\n\(headers)\n\(body)"
                seeds.append([UInt8(number), sender.rawValue, 0, 0] + text.bytes)
            }
            let entry = platform.bodies[0]
            for body in platform.bodies.dropFirst() { seed(.platform, "", "", body) }
            for query in queries { seed(.platform, query, "", entry) }
            let request = Request(method: .post, target: "/", body: entry.bytes)
            let forged = try platform.credentials(for: request, stamp: platform.stamp, secret: "a")
            seed(.stranger, "t=00", forged.map { "\($0):\($1)\n" }.joined(), entry)
        }
        return seeds
    }

    func run(_ input: [UInt8]) throws -> Bool {
        var rest = input[...]
        let (platform, provider) = rest.take(oneOf: platforms)
        let sender = rest.take(oneOf: Sender.allCases)
        let isAtFixedURL = rest.take(oneOf: [false, true])
        let context = CallbackContext(
            origins: [origin],
            keys: Example.keys,
            now: Example.now,
            attempt: isAtFixedURL ? nil : attempt,
            isAtFixedURL: isAtFixedURL
        )
        var query = String(bounded: rest.takeLine())
        if sender == .platform, provider.traits.authentication != .signedURL {
            query += "&t=\(token(for: query, on: provider, of: context.attempt))"
        }
        let stamp = String(bounded: rest.takeLine())
        let path = "/v1/callbacks/\(provider.name)" + (isAtFixedURL ? "" : "/\(attempt.text)")
        var request = Request(method: .post, target: query.isEmpty ? path : "\(path)?\(query)")
        request.headers = Self.takeHeaders(from: &rest, defaultType: platform.contentType)
        request.body = Array(rest)
        if sender == .platform {
            let signed = try platform.credentials(for: request, stamp: stamp, secret: Self.secret)
            request.headers.append(contentsOf: Headers(signed))
        }
        let callback = try? provider.receive(request, in: context)
        if let callback { try checkRecordable(callback, from: provider) }
        guard sender == .stranger else { return callback != nil }
        try check(callback?.isAuthentic != true, "a stranger's callback is not authentic")
        return true
    }

    private func checkRecordable(_ callback: NormalizedCallback, from provider: any Provider) throws
    {
        guard callback.isAuthentic, !callback.isIgnored else { return }
        try check(CallID.isValid(callback.call.utf8), "a call's ID is valid")
        let recorded = callback.callback(
            of: attempt,
            provider: provider.name,
            digits: callback.digits.map { Example.keys.digest($0.bytes, of: attempt) },
            origin: Example.origin
        )
        try recorded.checkDecodes()
    }

    /// The token of a URL that Verdict has given to the seeds' call.
    private func token(for query: String, on provider: any Provider, of id: AttemptID?) -> String {
        let pairs = (try? Form(query.bytes))?.pairs ?? []
        let covered = Self.stepParameters.flatMap { name in
            pairs.filter { $0.name == name }
                .map { "\(name)=\(PercentEncoding.encode($0.value.utf8))" }
        }
        if covered.isEmpty { return Example.keys.urlToken(of: attempt) }
        let text = covered.joined(separator: "&")
        return Example.keys.stepToken(of: id, call: "CA1", on: provider.name, query: text)
    }

    private static func takeHeaders(from rest: inout ArraySlice<UInt8>, defaultType: String)
        -> Headers
    {
        var headers = Headers()
        while case let line = rest.takeLine(), !line.isEmpty {
            let name = line.prefix { $0 != UInt8(ascii: ":") }
            headers.append(String(bounded: name), String(bounded: line.dropFirst(name.count + 1)))
        }
        if headers.count("content-type") == 0 { headers.append("Content-Type", defaultType) }
        return headers
    }
}
