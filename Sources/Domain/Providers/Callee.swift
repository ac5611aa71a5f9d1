internal import HTTP
internal import Text

/// Whom a dial calls; the log holds it only encrypted.
package struct Callee: Hashable, Sendable {
    package static let extensionForm = "1 to 20 characters: digits, *, #, and a comma for a pause"

    /// In E.164 form, as the client spelled it.
    package let number: String
    /// Keyed after the answer; a comma is a pause of about a second.
    package let `extension`: String?
    /// The only carrier that may place the call.
    package let carrier: String?

    package init(_ number: String, extension keys: String? = nil, carrier: String? = nil) {
        (self.number, self.extension, self.carrier) = (number, keys, carrier)
    }

    package static func isExtension(_ text: String) -> Bool {
        (1...20).contains(text.utf8.count)
            && text.utf8.allSatisfy { $0.isDigit || "*#,".utf8.contains($0) }
    }

    /// What `max_calls` counts: the same for every spelling of one phone.
    var phone: String {
        let keys = self.extension?.filter { $0 != "," } ?? ""
        return E164.canonical(number) + (keys.isEmpty ? "" : ";\(keys)")
    }

    /// What is encrypted; a plain number is as release 0.3.0 wrote it.
    var text: String {
        self == Callee(number) ? number : "\(number);\(self.extension ?? "");\(carrier ?? "")"
    }

    init(text: [UInt8]) {
        var parts = text.split(separator: UInt8(ascii: ";"), omittingEmptySubsequences: false)[...]
        func next() -> String? {
            parts.popFirst().flatMap { $0.isEmpty ? nil : String(bounded: $0) }
        }
        self.init(next() ?? "", extension: next(), carrier: next())
    }
}
