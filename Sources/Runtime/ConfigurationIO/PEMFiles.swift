package import Configuration
internal import HTTP
internal import Reactor
package import TLS

/// Reads certificates and keys; each error names its file.
package enum PEMFiles {
    package static func certificates(_ path: String) throws(ConfigurationError) -> [Certificate] {
        try certificates(in: ConfigurationFile(reading: path))
    }

    package static func certificates(in file: ConfigurationFile) throws(ConfigurationError)
        -> [Certificate]
    {
        try blaming(file.path) { () throws(TLSError) in try Certificate.all(inPEM: file.bytes) }
    }

    /// The parts of a file of certificates that have no effect.
    package static func skippedParts(of file: ConfigurationFile) -> [ConfigurationError.Finding] {
        let problem =
            "has a certificate in DER, which is ignored; convert it with openssl x509 -inform der"
        return Certificate.hasDER(file.bytes) ? [.init(file: file.path, problem: problem)] : []
    }

    /// A certificate that is valid now, with the key that belongs to it.
    package static func identity(certificate: String, key: String) throws(ConfigurationError)
        -> TLSIdentity
    {
        let identity = try identity(certificates(certificate), from: certificate, key: key)
        try checkDates(of: identity.certificate, from: certificate)
        return identity
    }

    /// The certificates of a file with their key, whatever their dates.
    package static func identity(_ chain: [Certificate], from certificate: String, key: String)
        throws(ConfigurationError) -> TLSIdentity
    {
        let bytes = try ConfigurationFile(reading: key, isSecret: true).bytes
        return try blaming(key) { () throws(TLSError) in
            guard let identity = TLSIdentity(chain: chain, key: try PrivateKey(pem: bytes)) else {
                throw TLSError("does not match the certificate \(certificate)")
            }
            return identity
        }
    }

    package static func checkDates(of certificate: Certificate, from path: String)
        throws(ConfigurationError)
    {
        let now = Int(Clock.wallMilliseconds() / 1000)
        try blaming(path) { () throws(TLSError) in
            guard now < certificate.validUntil else {
                throw TLSError("expired at \(time(certificate.validUntil)); renew it")
            }
            guard certificate.validFrom <= now else {
                throw TLSError(
                    "is not valid before \(time(certificate.validFrom)); check this host's clock",
                    isTemporary: true
                )
            }
        }
    }

    package static func time(_ secondsSinceEpoch: Int) -> String {
        RFC3339.string(milliseconds: UInt64(max(0, secondsSinceEpoch)) * 1000)
    }

    package static func blaming<Value>(_ path: String, _ body: () throws(TLSError) -> Value)
        throws(ConfigurationError) -> Value
    {
        do { return try body() } catch { throw blame(path, for: error) }
    }

    package static func blame(_ path: String, for error: TLSError) -> ConfigurationError {
        var blamed = ConfigurationError([.init(file: path, problem: error.description)])
        blamed.isTemporary = error.isTemporary
        return blamed
    }
}
