/// The files by which a node verifies one webhook receiver, checker or carrier, and proves who it is.
package struct ServiceTLS: Hashable, Sendable {
    /// The service's place in the configuration, such as `webhooks.bank`.
    package let setting: String
    /// The PEM file of the authorities to trust; nil for the system's.
    package let authority: String?
    /// The client certificate, for a service that asks for one.
    package let keyPair: TLSSettings.KeyPair?
}

extension ServiceTLS {
    /// Reads `ca`, `certificate` and `key`; `origin` is `nil` if the service's URL has been reported.
    init(_ setting: String, reading fields: FieldReader, for origin: WebOrigin?) {
        func path(_ name: String) -> String? {
            let text = fields.string(name, default: "", problem: pathProblem)
            return text.isEmpty ? nil : fields.document.file.resolve(text)
        }
        self.setting = setting
        authority = path("ca")
        let certificate = path("certificate")
        let key = path("key")
        keyPair = certificate.map { TLSSettings.KeyPair(certificate: $0, key: key ?? "") }
        for (given, needed) in [("certificate", "key"), ("key", "certificate")]
        where fields.has(given) && !fields.has(needed) {
            fields.report(needed, "is missing, but \(given) is set")
        }
        for name in ["ca", "certificate"] where fields.has(name) && origin?.isSecure == false {
            fields.report(name, "needs an https URL")
        }
    }
}

extension CarrierSettings {
    package var tls: ServiceTLS {
        ServiceTLS(setting: "carriers.\(name)", authority: authority, keyPair: nil)
    }
}

extension NodeConfiguration {
    /// Those of the services that have an `https` URL.
    package var serviceTLS: [ServiceTLS] {
        webhooks.filter(\.origin.isSecure).map(\.tls)
            + checkers.filter(\.origin.isSecure).map(\.tls)
            + (dialing?.carriers ?? []).filter(\.usesTLS).map(\.tls)
    }
}
