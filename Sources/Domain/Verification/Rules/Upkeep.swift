/// The daily moment at which every node drops from its disk what has expired, however quiet the cluster is.
package struct Upkeep: Hashable, Sendable {
    /// A node whose newest checkpoint is older than this makes another.
    package private(set) var last = LogTime(milliseconds: 0)
    /// A leader proposes a tick then; `nil` until an entry of level 3 has a time.
    package private(set) var next: LogTime?

    init() {}

    mutating func start(at time: LogTime, every seconds: UInt32) {
        // The first entries of a new cluster have no time yet.
        guard time.milliseconds > 0 else { return }
        next = next ?? time.advanced(bySeconds: seconds)
    }

    mutating func advance(to time: LogTime, every seconds: UInt32) {
        guard let due = next, due <= time else { return }
        (last, next) = (time, time.advanced(bySeconds: seconds))
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: last.milliseconds)
        bytes.append(optional: next) { $0.append(varint: $1.milliseconds) }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        last = LogTime(milliseconds: try reader.varint())
        next = try reader.flag("upkeep") ? LogTime(milliseconds: try reader.varint()) : nil
    }
}
