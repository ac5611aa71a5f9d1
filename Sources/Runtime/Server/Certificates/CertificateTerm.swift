internal import ConfigurationIO
internal import Reactor
internal import TLS

/// The time for which one certificate in use is valid, in seconds since the Unix epoch.
struct CertificateTerm {
    private static let longestWarningSeconds = 30 * 24 * 3600

    static var now: Int { Int(Clock.wallMilliseconds() / 1000) }

    /// The label of its metrics: `http`, `peer`, `ca`, or a service's setting such as `webhooks.bank.ca`.
    let use: String
    let file: String
    let start, end: Int

    init(_ certificate: Certificate, in file: String, use: String) {
        self.use = use
        self.file = file
        start = certificate.validFrom
        end = certificate.validUntil
    }

    var lifetime: Int { max(0, end - start) }

    /// A short-lived certificate is usually renewed after two thirds of its life, so only its last quarter warns.
    func warning(at now: Int) -> String? {
        if end <= now { return "\(file): expired at \(PEMFiles.time(end)); renew it" }
        guard end - now < min(Self.longestWarningSeconds, lifetime / 4) else { return nil }
        return "\(file): expires at \(PEMFiles.time(end)); renew it"
    }
}
