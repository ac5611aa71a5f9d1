import HTTP
package import Providers

/// One account at a platform, through which calls are placed.
package struct CarrierSettings: Hashable, Sendable {
    package struct Endpoint: Hashable, Sendable {
        package let origin: WebOrigin
        /// Path and query.
        package let target: String
    }

    package var name: String
    package var provider: String
    package var options: CarrierOptions
    /// Empty if it serves every allowed number.
    package var prefixes: [String] = []
    package var callsPerSecond = 1
    /// The origin of its API.
    package var origin: WebOrigin
    /// The file of the authorities for an `https` origin; `nil` for the system's.
    package var authority: String?
    /// Set for a platform with OAuth.
    package var tokenURL: Endpoint?

    package var usesTLS: Bool { origin.isSecure || tokenURL?.origin.isSecure == true }
    package var from: String { options.from }
    /// Enough for its whole rate while a claim and a response take 2 s together.
    package var maxInFlight: Int { max(64, 2 * callsPerSecond) }

    package func serves(_ number: String) -> Bool {
        prefixes.isEmpty || prefixes.cover(number)
    }
}

extension CarrierSettings {
    /// - Returns: `nil` after a report.
    init?(_ name: String, reading fields: FieldReader) {
        let providers = CarrierKind.all.map(\.provider).joined(separator: ", ")
        let kind = fields.parsed(
            "provider",
            as: "a platform that can place calls (\(providers))",
            CarrierKind.named
        )
        var options = CarrierOptions(
            from: fields.string("from") { E164.isValid($0) ? nil : "must be \(E164.form)" }
        )
        let prefixes = fields.prefixes("prefixes")
        if fields.count(of: "prefixes") == 0 {
            fields.report("prefixes", "must name a prefix; leave it out to serve all numbers")
        }
        let rate = fields.integer("calls_per_second", 1...1000, default: 1)
        let authority = fields.string("ca", default: "", problem: pathProblem)
        // The other members depend on the platform.
        guard let kind else { return nil }
        if kind.needsApplication {
            options.application = fields.string("application", default: "", problem: nameProblem)
            if !fields.has("application") {
                fields.document.warn(
                    fields.path.appending("application"),
                    "is not set, so \(kind.provider) may refuse every call"
                )
            }
        }
        if kind.takesSpeech { options.speech = .init(reading: fields.object("speech")) }
        if kind.needsEndpoint {
            options.endpoint = fields.string("endpoint", problem: Self.endpointProblem)
        }
        let origin = Self.origin(in: fields, of: kind)
        let tokenURL = Self.tokenURL(in: fields, of: kind, api: origin)
        fields.close()
        guard let origin else { return nil }
        self.init(
            name: name,
            provider: kind.provider,
            options: options,
            prefixes: prefixes,
            callsPerSecond: rate,
            origin: origin,
            authority: authority.isEmpty ? nil : fields.document.file.resolve(authority),
            tokenURL: tokenURL
        )
        if fields.has("ca"), !usesTLS { fields.report("ca", "needs an https URL in api") }
    }

    private static func tokenURL(in fields: FieldReader, of kind: CarrierKind, api: WebOrigin?)
        -> Endpoint?
    {
        guard let usual = kind.tokenURL.flatMap(endpoint) else { return nil }
        let text = fields.string("token_url", default: "")
        if fields.has("token_url"), endpoint(text) == nil,
            !fields.document.hasFinding(at: fields.path.appending("token_url"))
        {
            fields.report(
                "token_url",
                "must be an https URL with a path, and without user information or a fragment; "
                    + "http is allowed only for a loopback address"
            )
        }
        // Credentials that are meant for another `api` must not go to the vendor.
        return endpoint(text)
            ?? (fields.has("api") ? api.map { Endpoint(origin: $0, target: usual.target) } : usual)
    }

    private static func endpoint(_ url: String) -> Endpoint? {
        guard let (origin, rest) = WebOrigin.split(url), origin.isSecure || origin.isLoopback,
            rest.first == "/", !rest.contains("#"),
            rest.utf8.allSatisfy({ (0x21...0x7e).contains($0) })
        else { return nil }
        return Endpoint(origin: origin, target: String(rest))
    }

    /// Without the number, every person's call would go to one phone.
    private static func endpointProblem(_ text: String) -> String? {
        let rest = CarrierOptions.fill(endpoint: text, with: "")
        let isPlain = rest.utf8.allSatisfy { (0x21...0x7e).contains($0) && !"{}".utf8.contains($0) }
        return rest != text && isPlain && text.utf8.count <= 200 && text.first?.isLetter == true
            && rest.contains("/")
            ? nil : "must be a dial string with {number} or {digits}, such as PJSIP/{number}@trunk"
    }

    /// Reports without quoting the URL, into which somebody may have put credentials.
    private static func origin(in fields: FieldReader, of kind: CarrierKind) -> WebOrigin? {
        let text = fields.string("api", default: kind.origin ?? "")
        guard !fields.document.hasFinding(at: fields.path.appending("api")) else { return nil }
        let problem: String
        if let origin = WebOrigin(text) {
            if origin.isSecure || origin.isLoopback { return origin }
            problem = "must use https; http is allowed only for a loopback address"
        } else if fields.has("api") {
            problem =
                "must be an origin such as https://api.example, without user information, a path or a trailing slash"
        } else {
            problem =
                "is missing; \(kind.provider) has no fixed origin, so give that of your account"
        }
        fields.report("api", problem)
        return nil
    }
}

extension CarrierOptions.Speech {
    fileprivate init(reading fields: FieldReader) {
        self.init()
        func problem(_ text: String) -> String? {
            (1...128).contains(text.utf8.count) ? nil : "must have 1…128 characters"
        }
        vendor = fields.string("vendor", default: vendor, problem: problem)
        language = fields.string("language", default: language, problem: problem)
        // The default voice is one vendor's, for one language.
        let isDefault = self == Self()
        voice = fields.string("voice", default: isDefault ? voice : nil, problem: problem)
        fields.close()
    }
}

extension CarrierSettings {
    package func serves(_ callee: Callee) -> Bool {
        serves(callee.number) && callee.carrier ?? name == name
    }
}
