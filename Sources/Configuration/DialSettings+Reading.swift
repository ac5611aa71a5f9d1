import HTTP
import Providers
import Verification

extension DialSettings {
    private static let maxCarriers = 16

    init(reading fields: FieldReader) {
        self.init()
        allowedPrefixes = fields.prefixes("allowed_prefixes", isRequired: true)
        if fields.count(of: "allowed_prefixes") == 0 {
            fields.report("allowed_prefixes", "must name a prefix, or no number could be called")
        }
        blockedPrefixes = fields.prefixes("blocked_prefixes")
        maxCalls = fields.optionalObject("max_calls").map(FlowLimits.Window.init) ?? maxCalls
        maxCallsPerHour = UInt32(
            fields.integer("max_calls_per_hour", 1...10_000_000, default: Int(maxCallsPerHour))
        )
        ringSeconds = UInt8(fields.integer("ring_seconds", 5...120, default: Int(ringSeconds)))
        var names: Set<String> = []
        carriers = fields.list("carriers", isRequired: true).compactMap { item in
            let entry = FieldReader(fields.document, item.node, at: item.path)
            let name = entry.string("name") {
                nameProblem($0)
                    ?? (names.insert($0).inserted ? nil : "must differ between carriers")
            }
            return CarrierSettings(name, reading: entry)
        }
        if let count = fields.count(of: "carriers"), !(1...Self.maxCarriers).contains(count) {
            fields.report("carriers", "must be a list of 1…\(Self.maxCarriers), has \(count)")
        }
        fields.close()
    }

    /// For the fingerprint; `api` and `ca` are left out, since each node may use a vendor's nearest site.
    var canonical: [String] {
        [
            "\(Set(allowedPrefixes).sorted())", "\(Set(blockedPrefixes).sorted())",
            "\(maxCalls.count) \(maxCalls.seconds) \(maxCallsPerHour) \(ringSeconds)",
        ]
            + carriers.flatMap { carrier -> [String] in
                let (options, speech) = (carrier.options, carrier.options.speech)
                return [
                    carrier.name, carrier.provider, options.from,
                    "\(Set(carrier.prefixes).sorted())", "\(carrier.callsPerSecond)",
                    options.application, speech.vendor, speech.language, speech.voice,
                ] + (options.endpoint.isEmpty ? [] : [options.endpoint])
            }
    }
}

extension CarrierSettings {
    /// - Returns: `nil` after a report.
    fileprivate init?(_ name: String, reading fields: FieldReader) {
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
        fields.close()
        guard let origin else { return nil }
        if fields.has("ca"), !origin.isSecure { fields.report("ca", "needs an https URL in api") }
        self.init(
            name: name,
            provider: kind.provider,
            options: options,
            prefixes: prefixes,
            callsPerSecond: rate,
            origin: origin,
            authority: authority.isEmpty ? nil : fields.document.file.resolve(authority)
        )
    }

    /// Without the number, every person's call would go to one phone.
    private static func endpointProblem(_ text: String) -> String? {
        let rest = text.replacing(CarrierOptions.numberPlaceholder, with: "")
        let isPlain = rest.utf8.allSatisfy { (0x21...0x7e).contains($0) && !"{}".utf8.contains($0) }
        return rest != text && isPlain && text.utf8.count <= 200 && text.first?.isLetter == true
            && rest.contains("/")
            ? nil : "must be a dial string with {number}, such as PJSIP/{number}@trunk"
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

extension FieldReader {
    fileprivate func prefixes(_ name: String, isRequired: Bool = false) -> [String] {
        strings(name, isRequired: isRequired) {
            E164.isPrefix($0) ? nil : "must be the start of an E.164 number, such as +1 or +4930"
        }.map(\.text)
    }
}
