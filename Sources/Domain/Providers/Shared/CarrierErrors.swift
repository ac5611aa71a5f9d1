internal import HTTP

/// One vendor's error codes, and where its responses have them.
struct CarrierErrors: Sendable {
    var faults: [(fault: CarrierFault, codes: [String])] = []
    /// What a status means if the response has no known code.
    var statuses: [Int: CarrierFault] = [:]
    /// False if no refusal is about the destination.
    var blocksNumbers = true
    var codes: @Sendable (JSONFields) throws -> [String?] = { _ in [] }

    /// Classifies a response other than 2xx.
    func result(status: Int, body: JSONFields?) -> CarrierResult {
        let found = ((try? body.map(codes)) ?? []).compactMap(\.self)
        let shown = found.filter { self.fault(of: $0) != nil || Self.isShortCode($0) }.prefix(3)
        let detail =
            "status \(status)" + (shown.isEmpty ? "" : ", code \(shown.joined(separator: " "))")
        let known = found.compactMap(self.fault(of:))
        let fault =
            known.first(where: \.isFinal) ?? known.last ?? statuses[status]
            ?? (status == 401 ? .credentials : nil)
        let isFinal: Bool
        switch status {
        case 401, 402, 404, 405, 407, 413, 415, 429, 480: isFinal = fault?.isFinal ?? false
        // In doubt it is the destination: another carrier must not bypass a fraud block.
        case 400, 403, 422, 451: isFinal = fault?.isFinal ?? blocksNumbers
        default: return CarrierResult(.unknown, detail: detail)
        }
        return CarrierResult(
            isFinal ? .blocked : .declined,
            detail: detail + (fault.map { ": \($0.meaning)" } ?? "")
        )
    }

    private func fault(of code: String) -> CarrierFault? {
        faults.first { $0.codes.contains(code) }?.fault
    }

    /// Such as `21210` or `D38`: too short to be a phone number.
    private static func isShortCode(_ text: String) -> Bool {
        text.utf8.count <= 6 && text.utf8.last?.isDigit == true
            && text.utf8.allSatisfy { $0.isDigit || $0.isLetter }
    }
}
