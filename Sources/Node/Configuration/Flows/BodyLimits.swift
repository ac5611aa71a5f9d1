/// The limits of what a body may say.
package enum BodyLimits {
    package static let subjectLength = 256
    package static let urlLength = 2048
    package static let digitCount = 1...32
    package static let maxTries: ClosedRange<UInt8> = 1...10
    package static let expirySeconds: ClosedRange<UInt32> = 1...86_400
    package static let channelLength = 32
    package static let variableCount = 16
    package static let variableLength = 256

    /// Digits are those of a telephone's keys.
    package static func isDigits(_ text: String) -> Bool {
        digitCount.contains(text.utf8.count)
            && text.utf8.allSatisfy { byte in
                (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                    || byte == UInt8(ascii: "*") || byte == UInt8(ascii: "#")
            }
    }
}
