package import Configuration
internal import HTTP
internal import Reactor
package import TLS

/// Reads certificates and keys; each error names its file.
package enum PEMFiles {
    package static func certificates(_ path: String) throws(ConfigurationError) -> [Certificate] {
        let bytes = try ConfigurationFile(reading: path).bytes
        return try blaming(path) { () throws(TLSError) in try Certificate.all(inPEM: bytes) }
    }

    /// A certificate that is valid now, with the key that belongs to it.
    package static func identity(certificate: String, key: String) throws(ConfigurationError)
        -> TLSIdentity
    {
        let chain = try certificates(certificate)
        let bytes = try ConfigurationFile(reading: key, isSecret: true).bytes
        let identity = try blaming(key) { () throws(TLSError) in
            guard let identity = TLSIdentity(chain: chain, key: try PrivateKey(pem: bytes)) else {
                throw TLSError("does not match the certificate \(certificate)")
            }
            return identity
        }
        let (from, until) = (identity.certificate.validFrom, identity.certificate.validUntil)
        let now = Int(Clock.wallMilliseconds() / 1000)
        return try blaming(certificate) { () throws(TLSError) in
            guard now < until else { throw TLSError("expired at \(time(until)); renew it") }
            guard from <= now else {
                throw TLSError(
                    "is not valid before \(time(from)); check this host's clock",
                    isTemporary: true
                )
            }
            return identity
        }
    }

    package static func identity(_ files: TLSSettings.KeyPair) throws(ConfigurationError)
        -> TLSIdentity
    {
        try identity(certificate: files.certificate, key: files.key)
    }

    package static func time(_ secondsSinceEpoch: Int) -> String {
        RFC3339.string(milliseconds: UInt64(max(0, secondsSinceEpoch)) * 1000)
    }

    package static func blaming<Value>(_ path: String, _ body: () throws(TLSError) -> Value)
        throws(ConfigurationError) -> Value
    {
        do {
            return try body()
        } catch {
            var blamed = ConfigurationError([.init(file: path, problem: error.description)])
            blamed.isTemporary = error.isTemporary
            throw blamed
        }
    }
}
