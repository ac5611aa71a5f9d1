internal import CLibSSL

extension TLSIdentity {
    /// A subject alternative name; none may contain a comma.
    package enum Name: Hashable, Sendable {
        case dns(String)
        case address(String)
        case uri(String)

        fileprivate var setting: String {
            switch self {
            case .dns(let name): "DNS:\(name)"
            case .address(let address): "IP:\(address)"
            case .uri(let uri): "URI:\(uri)"
            }
        }
    }

    /// A new self-signed certificate authority.
    package static func authority(organization: String, days: Int) throws(TLSError) -> TLSIdentity {
        try make(
            subject: ["O": organization, "CN": "Verdict CA"],
            extensions: [
                NID_basic_constraints: "critical,CA:TRUE,pathlen:0",
                NID_key_usage: "critical,keyCertSign,cRLSign",
            ],
            days: days,
            issuer: nil
        )
    }

    /// A new key and a certificate for both ends of TLS, signed by this authority.
    package func issue(_ commonName: String, names: [Name], days: Int) throws(TLSError)
        -> TLSIdentity
    {
        try TLSIdentity.make(
            subject: ["O": certificate.organization ?? "Verdict", "CN": commonName],
            extensions: [
                NID_basic_constraints: "critical,CA:FALSE",
                NID_key_usage: "critical,digitalSignature",
                NID_ext_key_usage: "serverAuth,clientAuth",
                NID_subject_alt_name: names.map(\.setting).joined(separator: ","),
                NID_authority_key_identifier: "keyid",
            ],
            days: days,
            issuer: self
        )
    }

    private static func make(
        subject: KeyValuePairs<String, String>,
        extensions: KeyValuePairs<Int32, String>,
        days: Int,
        issuer: TLSIdentity?
    ) throws(TLSError) -> TLSIdentity {
        let failure = "cannot make a certificate"
        guard let new = unsafe X509_new() else { fatalError("OpenSSL: no memory") }
        let (certificate, key) = (unsafe Certificate(owning: new), PrivateKey())
        guard let name = unsafe X509_NAME_new() else { fatalError("OpenSSL: no memory") }
        defer { unsafe X509_NAME_free(name) }
        for (field, text) in subject {
            let added = unsafe X509_NAME_add_entry_by_txt(
                name,
                field,
                MBSTRING_UTF8,
                text,
                -1,
                -1,
                0
            )
            try require(added == 1, failure)
        }
        let signer = unsafe issuer?.certificate.pointer ?? new
        try require(
            unsafe X509_set_version(new, Int(X509_VERSION_3)) == 1
                && ASN1_INTEGER_set_uint64(X509_get_serialNumber(new), .random(in: 1 ... .max)) == 1
                && X509_set_subject_name(new, name) == 1
                && X509_set_issuer_name(new, X509_get_subject_name(signer)) == 1
                // Valid since yesterday, for hosts whose clock is behind.
                && X509_time_adj_ex(X509_getm_notBefore(new), -1, 0, nil) != nil
                && X509_time_adj_ex(X509_getm_notAfter(new), Int32(days), 0, nil) != nil
                && X509_set_pubkey(new, key.pointer) == 1,
            failure
        )
        var context = unsafe X509V3_CTX()
        unsafe X509V3_set_ctx(&context, signer, new, nil, nil, 0)
        for (kind, value) in Array(extensions) + [(NID_subject_key_identifier, "hash")] {
            let made = unsafe X509V3_EXT_nconf_nid(nil, &context, kind, value)
            defer { unsafe X509_EXTENSION_free(made) }
            try require(unsafe made != nil && X509_add_ext(new, made, -1) == 1, failure)
        }
        let signingKey = issuer?.key ?? key
        try require(unsafe X509_sign(new, signingKey.pointer, EVP_sha256()) > 0, failure)
        guard let identity = TLSIdentity(chain: [certificate], key: key) else {
            throw TLSError(failure)
        }
        return identity
    }
}
