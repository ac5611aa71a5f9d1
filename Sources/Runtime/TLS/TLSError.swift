internal import CLibSSL

/// Why a certificate, a key or a handshake was refused.
package struct TLSError: Error, Hashable, Sendable, CustomStringConvertible {
    package var description: String
    /// Whether a certificate is not valid yet, so that time or a corrected clock ends the error.
    package var isTemporary: Bool

    package init(_ description: String, isTemporary: Bool = false) {
        self.description = description
        self.isTemporary = isTemporary
    }

    /// OpenSSL's reason for the call that has just failed; clears this thread's error queue.
    static func takeReason() -> String {
        defer { ERR_clear_error() }
        guard let text = unsafe ERR_reason_error_string(ERR_peek_error()) else {
            return "unknown OpenSSL error"
        }
        return unsafe String(cString: text)
    }

    /// Drops the queued errors of lower libraries, such as RSA's "invalid padding", that precede the protocol's own.
    static func skipToProtocolError() {
        while ERR_GET_LIB(ERR_peek_error()) != ERR_LIB_SSL,
            ERR_peek_error() != ERR_peek_last_error()
        {
            ERR_get_error()
        }
    }

    static func verification(_ code: Int) -> String {
        unsafe String(cString: X509_verify_cert_error_string(code))
    }
}

/// Throws OpenSSL's reason unless a call has succeeded.
func require(_ hasSucceeded: Bool, _ failure: String) throws(TLSError) {
    guard hasSucceeded else { throw TLSError("\(failure): \(TLSError.takeReason())") }
}
