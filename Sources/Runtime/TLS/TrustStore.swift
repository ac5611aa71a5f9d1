internal import CLibSSL

/// Certificate authorities that contexts share, since a whole bundle takes long to parse; immutable once made.
@safe package final class TrustStore: Sendable {
    nonisolated(unsafe) let pointer: OpaquePointer
    /// The system's bundle is missing or broken, which OpenSSL does not report.
    package let isEmpty: Bool

    /// Without `authorities` it has the system's.
    package init(_ authorities: [Certificate]?) throws(TLSError) {
        guard let pointer = unsafe X509_STORE_new() else { fatalError("OpenSSL: no memory") }
        unsafe self.pointer = pointer
        // An intermediate authority may be the anchor, so that its parent's other certificates are not trusted.
        unsafe X509_STORE_set_flags(pointer, UInt(X509_V_FLAG_PARTIAL_CHAIN))
        if authorities == nil { unsafe X509_STORE_set_default_paths(pointer) }
        ERR_clear_error()
        isEmpty = unsafe clibssl_store_count(pointer) + Int32(authorities?.count ?? 0) == 0
        for authority in authorities ?? [] {
            try require(
                unsafe X509_STORE_add_cert(pointer, authority.pointer) == 1,
                "cannot trust the CA"
            )
        }
    }

    deinit { unsafe X509_STORE_free(pointer) }

    /// The file and the directories from which OpenSSL takes the system's authorities.
    package static var systemPaths: [String] {
        func path(_ variable: UnsafePointer<CChar>, or standard: UnsafePointer<CChar>) -> String {
            unsafe String(cString: getenv(variable).map { unsafe UnsafePointer($0) } ?? standard)
        }
        let file = unsafe path(X509_get_default_cert_file_env(), or: X509_get_default_cert_file())
        let folders = unsafe path(X509_get_default_cert_dir_env(), or: X509_get_default_cert_dir())
        return [file] + folders.split(separator: ":").map(String.init)
    }
}
