/// A change of the `ClusterCalendar`.
package enum ClockCommand: Hashable, Sendable {
    /// Later dates are log time less this many milliseconds.
    case setBack(lead: UInt64)
    /// This date has truly come; an operator's `request` also says that no later one has.
    case confirm(LogTime, request: RequestID?)

    func encode(into bytes: inout [UInt8]) {
        switch self {
        case .setBack(let lead):
            bytes.append(0)
            bytes.append(varint: lead)
        case .confirm(let date, let request):
            bytes.append(1)
            bytes.append(varint: date.milliseconds)
            bytes.append(optional: request) { $0.append($1) }
        }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        let (confirms, value) = (try reader.flag("clock action"), try reader.varint())
        guard confirms else {
            self = .setBack(lead: value)
            return
        }
        let request = try reader.flag("request") ? try reader.request() : nil
        self = .confirm(LogTime(milliseconds: value), request: request)
    }
}
