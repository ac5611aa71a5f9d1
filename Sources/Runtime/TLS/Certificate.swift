internal import CLibSSL
internal import Text

/// An X.509 certificate; immutable, so OpenSSL lets threads share it.
@safe package final class Certificate: Sendable {
    nonisolated(unsafe) let pointer: OpaquePointer

    init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }
    deinit { unsafe X509_free(pointer) }

    /// All certificates of a PEM file, in order; at least one.
    package static func all(inPEM bytes: [UInt8]) throws(TLSError) -> [Certificate] {
        let buffer = MemoryBuffer(bytes)
        var found: [Certificate] = []
        while let pointer = unsafe PEM_read_bio_X509_AUX(buffer.pointer, nil, noPassword, nil) {
            found.append(unsafe Certificate(owning: pointer))
        }
        let isAtEnd = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE
        guard isAtEnd else {
            let reason = TLSError.takeReason()
            throw TLSError(hasPKCS7(bytes) ? pkcs7Advice : "has a broken certificate: \(reason)")
        }
        ERR_clear_error()
        guard !found.isEmpty else {
            throw TLSError(
                hasDER(bytes) ? derAdvice : "has no certificate in PEM format"
            )
        }
        let blocks = certificateBlocks(in: bytes)
        guard found.count >= blocks else {
            throw TLSError(
                "has \(blocks) certificate blocks, but only \(found.count) can be read; "
                    + "convert PKCS #7 to PEM certificates, and remove any text before -----BEGIN"
            )
        }
        return found
    }

    /// Whether both have one subject and one key, as an authority and its renewal have.
    package func isSameAuthority(as other: Certificate) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_subject_name_cmp(pointer, other.pointer) == 0
            && EVP_PKEY_eq(X509_get0_pubkey(pointer), X509_get0_pubkey(other.pointer)) == 1
    }

    package func isIssued(by authority: Certificate) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_check_issued(authority.pointer, pointer) == X509_V_OK
    }

    private static let pkcs7Advice =
        "has PKCS #7 under the label CERTIFICATE; convert it with openssl pkcs7 -print_certs"
    private static let derAdvice =
        "has no certificate in PEM format, but one in DER; convert it with openssl x509 -inform der"

    /// Whether a file has a certificate in DER, which OpenSSL skips as if it were a comment.
    package static func hasDER(_ bytes: [UInt8]) -> Bool {
        defer { ERR_clear_error() }
        // A certificate is a sequence with a length of two bytes, whose first part is a sequence too.
        let sequence: UInt8 = 0x30
        let longLength: UInt8 = 0x82
        return unsafe bytes.withUnsafeBufferPointer { buffer in
            (0..<max(0, buffer.count - 4)).contains { at in
                unsafe buffer[at] == sequence && buffer[at + 1] == longLength
                    && buffer[at + 4] == sequence
                    && clibssl_is_der(buffer.baseAddress?.advanced(by: at), buffer.count - at) == 1
            }
        }
    }

    private static func hasPKCS7(_ bytes: [UInt8]) -> Bool {
        let buffer = MemoryBuffer(bytes)
        defer { withExtendedLifetime(buffer) { ERR_clear_error() } }
        return unsafe clibssl_has_pkcs7(buffer.pointer) == 1
    }

    /// OpenSSL silently skips a block that is indented or of another type.
    private static func certificateBlocks(in bytes: [UInt8]) -> Int {
        let labels = ["CERTIFICATE-", "X509 CERTIFICATE-", "TRUSTED CERTIFICATE-", "PKCS", "CMS-"]
        let lines = bytes.split(separator: UInt8(ascii: "\n"))
        return lines.count { line in
            guard line.first != UInt8(ascii: "#"), let begin = line.firstRange(of: "--BEGIN ".utf8)
            else { return false }
            return labels.contains { line[begin.upperBound...].starts(with: $0.utf8) }
        }
    }

    package var pem: String { unsafe MemoryBuffer.text { unsafe PEM_write_bio_X509($0, pointer) } }

    /// Seconds since the Unix epoch.
    package var validFrom: Int {
        unsafe seconds { unsafe ASN1_TIME_to_tm(X509_get0_notBefore(pointer), &$0) }
    }
    package var validUntil: Int {
        unsafe seconds { unsafe ASN1_TIME_to_tm(X509_get0_notAfter(pointer), &$0) }
    }

    /// The URIs among its subject alternative names.
    package var uris: [String] { names(GEN_URI).map { String(bounded: $0) } }

    /// The DNS names and IP addresses among them.
    package var hosts: [String] {
        let addresses = names(GEN_IPADD).filter { $0.count == 4 || $0.count == 16 }.map { bytes in
            var text = [CChar](repeating: 0, count: 64)
            _ = unsafe inet_ntop(bytes.count == 4 ? AF_INET : AF_INET6, bytes, &text, 64)
            return text.prefix { $0 != 0 }.map { UInt8($0) }
        }
        return (names(GEN_DNS) + addresses).map { String(bounded: $0) }
    }

    /// Why this certificate has none of the `expected` URIs or hosts; nil if it has one.
    ///
    /// A wildcard never matches, because it would let one node speak for all.
    package func mismatch(with expected: [String]) -> String? {
        let own = uris + hosts.map { $0.lowercased() }
        guard !own.contains(where: expected.contains) else { return nil }
        let wanted = expected.joined(separator: " or ")
        guard let first = own.first else {
            return "lacks the subject alternative name \(wanted), and a common name does not count"
        }
        return "is for \(first), not \(wanted)"
    }

    private func names(_ type: Int32) -> [[UInt8]] {
        guard let names = unsafe clibssl_copy_names(pointer) else { return [] }
        defer { unsafe GENERAL_NAMES_free(names) }
        return unsafe (0..<clibssl_name_count(names)).compactMap { index in
            guard let name = unsafe clibssl_name(names, index, type) else { return nil }
            let bytes = unsafe UnsafeBufferPointer(
                start: ASN1_STRING_get0_data(name),
                count: Int(ASN1_STRING_length(name))
            )
            return unsafe Array(bytes.prefix(256))
        }
    }

    /// The subject's organization.
    package var organization: String? {
        let subject = unsafe X509_get_subject_name(pointer)
        let index = unsafe X509_NAME_get_index_by_NID(subject, NID_organizationName, -1)
        guard index >= 0,
            let text = unsafe X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)),
            unsafe ASN1_STRING_length(text) > 0
        else { return nil }
        let bytes = unsafe UnsafeBufferPointer(
            start: ASN1_STRING_get0_data(text),
            count: Int(ASN1_STRING_length(text))
        )
        return String(boundedIfUTF8: unsafe Array(bytes.prefix(255)))
    }

    package func belongs(to key: PrivateKey) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_check_private_key(pointer, key.pointer) == 1
    }

    fileprivate func isIssuer(of other: Certificate) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_check_issued(pointer, other.pointer) == X509_V_OK
    }

    /// Takes a closure because no Swift type names an `ASN1_TIME` in both OpenSSL 3 and 4, where it is opaque.
    private func seconds(_ convert: (inout tm) -> Int32) -> Int {
        var parts = unsafe tm()
        return unsafe convert(&parts) == 1 ? timegm(&parts) : 0
    }
}

/// A private key of any type that OpenSSL reads; immutable.
@safe package final class PrivateKey: Sendable {
    nonisolated(unsafe) let pointer: OpaquePointer

    /// A new ECDSA P-256 key, which every TLS client supports.
    package init() {
        guard let pointer = unsafe clibssl_generate_p256() else {
            fatalError("OpenSSL: cannot generate a key: \(TLSError.takeReason())")
        }
        unsafe self.pointer = pointer
    }

    package init(pem bytes: [UInt8]) throws(TLSError) {
        let buffer = MemoryBuffer(bytes)
        defer { withExtendedLifetime(buffer) { ERR_clear_error() } }
        guard let pointer = unsafe PEM_read_bio_PrivateKey(buffer.pointer, nil, noPassword, nil)
        else { throw TLSError("has no unencrypted private key in PEM format") }
        unsafe self.pointer = pointer
    }

    deinit { unsafe EVP_PKEY_free(pointer) }

    package var pem: String {
        unsafe MemoryBuffer.text {
            unsafe PEM_write_bio_PrivateKey($0, pointer, nil, nil, 0, nil, nil)
        }
    }
}

/// Without this callback OpenSSL would ask for a passphrase on the terminal.
private func noPassword(
    _: UnsafeMutablePointer<CChar>?,
    _: Int32,
    _: Int32,
    _: UnsafeMutableRawPointer?
) -> Int32 { -1 }

/// A certificate, the intermediate ones that lead to an authority, and its key.
package struct TLSIdentity: Sendable {
    package let certificate: Certificate
    package let intermediates: [Certificate]
    package let key: PrivateKey

    /// Takes the chain in any order.
    ///
    /// - Returns: nil unless the key belongs to one of the certificates.
    package init?(chain: [Certificate], key: PrivateKey) {
        guard let own = chain.firstIndex(where: { $0.belongs(to: key) }) else { return nil }
        var rest = chain
        var ordered = [rest.remove(at: own)]
        // TLS 1.2 requires each certificate to certify the one before it.
        while let next = rest.firstIndex(where: { $0.isIssuer(of: ordered[ordered.count - 1]) }) {
            ordered.append(rest.remove(at: next))
        }
        certificate = ordered[0]
        intermediates = ordered.dropFirst() + rest
        self.key = key
    }
}
