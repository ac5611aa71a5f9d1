#pragma once
#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

// Swift imports neither function-like macros nor variadic functions.

static const uint64_t clibssl_options =
    SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE;

static inline EVP_PKEY *clibssl_generate_p256(void) { return EVP_EC_gen("P-256"); }

/// The certificate's alternative names, or NULL; the caller frees them with GENERAL_NAMES_free.
static inline GENERAL_NAMES *clibssl_copy_names(const X509 *certificate) {
    return X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
}

static inline int clibssl_name_count(const GENERAL_NAMES *names) { return sk_GENERAL_NAME_num(names); }

/// The name at an index if it has this GEN_ type, or else NULL. The type must be one whose value is a string.
static inline const ASN1_STRING *clibssl_name(const GENERAL_NAMES *names, int index, int type) {
    const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, index);
    return name->type == type ? name->d.ia5 : NULL;
}

/// Verifies a certificate against a context's authorities for a purpose; returns an X509_V_ code.
static inline int clibssl_verify(
    SSL_CTX *context, X509 *certificate, STACK_OF(X509) *chain, int purpose, unsigned long flags) {
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int code = X509_V_ERR_OUT_OF_MEM;
    if (check && X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context), certificate, chain)) {
        X509_STORE_CTX_set_purpose(check, purpose);
        X509_STORE_CTX_set_flags(check, flags);
        code = X509_verify_cert(check) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check);
    }
    X509_STORE_CTX_free(check);
    return code;
}

/// The certificate with this index in the other end's verified chain, or NULL; the caller frees it with X509_free.
static inline X509 *clibssl_copy_verified(const SSL *session, int index) {
    X509 *certificate = sk_X509_value(SSL_get0_verified_chain(session), index);
    return certificate && X509_up_ref(certificate) ? certificate : NULL;
}

/// How many certificates a store has loaded; those of a directory come only when they are needed.
static inline int clibssl_store_count(X509_STORE *store) {
    STACK_OF(X509) *certificates = X509_STORE_get1_all_certs(store);
    int count = certificates ? sk_X509_num(certificates) : 0;
    sk_X509_pop_free(certificates, X509_free);
    return count;
}

/// Whether the bytes begin with a certificate in DER.
static inline int clibssl_is_der(const unsigned char *bytes, long count) {
    X509 *certificate = d2i_X509(NULL, &bytes, count);
    X509_free(certificate);
    return certificate != NULL;
}

/// Whether any PEM block holds PKCS #7, whatever its label says.
static inline int clibssl_has_pkcs7(BIO *input) {
    char *label, *header;
    unsigned char *data;
    long count;
    int found = 0;
    while (!found && PEM_read_bio(input, &label, &header, &data, &count)) {
        const unsigned char *start = data;
        PKCS7 *message = d2i_PKCS7(NULL, &start, count);
        found = message != NULL;
        PKCS7_free(message);
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_free(data);
    }
    return found;
}

/// The name of the context's cipher suite with this index, or NULL.
static inline const char *clibssl_cipher_name(const SSL_CTX *context, int index) {
    const SSL_CIPHER *cipher = sk_SSL_CIPHER_value(SSL_CTX_get_ciphers(context), index);
    return cipher ? SSL_CIPHER_get_name(cipher) : NULL;
}
