/// The sequence number of the file that holds each record of the intake.
///
/// It is split by ranges of record numbers. One dictionary of a full intake would stall the node whenever it grew or
/// was copied.
struct RecordFiles: Sendable {
    private static let rangeSize: UInt64 = 512
    private var ranges: [UInt64: [UInt16: UInt64]] = [:]

    subscript(number: UInt64) -> UInt64? {
        ranges[number / Self.rangeSize]?[UInt16(number % Self.rangeSize)]
    }

    /// - Returns: the file that held the record before.
    mutating func move(_ number: UInt64, to file: UInt64) -> UInt64? {
        ranges[number / Self.rangeSize, default: [:]]
            .updateValue(file, forKey: UInt16(number % Self.rangeSize))
    }

    /// - Returns: the file that held the record.
    mutating func remove(_ number: UInt64) -> UInt64? {
        let range = number / Self.rangeSize
        let file = ranges[range]?.removeValue(forKey: UInt16(number % Self.rangeSize))
        if ranges[range]?.isEmpty == true { ranges[range] = nil }
        return file
    }
}
