private import Digest
internal import HTTP

/// A JSON Web Token that claims to be signed with HS256; its signature is still to be checked.
struct JWT {
    private static let maxLength = 4096

    let signedText: [UInt8]
    let signature: [UInt8]
    private let claims: JSONFields

    init(_ text: [UInt8]) throws(CallbackError) {
        func object(_ part: ArraySlice<UInt8>) -> JSONFields? {
            JSONFields(
                Base64.decodeURL(part).flatMap { try? JSONParser.parse($0, as: .json).value }
            )
        }
        guard text.count <= Self.maxLength else { throw .unauthenticated(.malformedHeader) }
        let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3, let header = object(parts[0]), let claims = object(parts[1]),
            let signature = Base64.decodeURL(parts[2])
        else { throw .unauthenticated(.malformedHeader) }
        guard (try? header.text("alg")) == "HS256" else {
            throw .unauthenticated(.unsupportedAlgorithm)
        }
        signedText = Array(text[..<parts[1].endIndex])
        self.signature = signature
        self.claims = claims
    }

    /// `nil` if it is absent or repeated.
    func claim(_ name: String) -> ArraySlice<UInt8>? { try? claims.bytes(name) }
}
