import Journal

/// The files of one node, durable as soon as a step is done.
struct MemoryDisk: Disk {
    private(set) var files: [String: [UInt8]] = [:]
    private(set) var performed = 0
    /// Every operation after so many fails.
    var failsFrom: Int?
    /// No file can be made.
    var isFull = false
    /// Bytes that all files may take up together.
    var capacity = Int.max
    var bytes: Int { files.values.reduce(0) { $0 + $1.count } }
    /// There is no room in files whose names begin so.
    var fullFor: String?
    /// A place that no read gets past.
    var unreadable: (file: String, offset: Int)?
    var unreadableBytes = 1
    var unreadableCode: Int32 = 5

    mutating func list() throws(DiskError) -> [String] { files.keys.sorted() }
    mutating func size(of file: String) throws(DiskError) -> Int { try bytes(of: file).count }
    mutating func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8] {
        let bytes = try bytes(of: file)
        if let place = unreadable, place.file == file,
            (offset..<offset + count).overlaps(place.offset..<place.offset + unreadableBytes)
        {
            throw DiskError(operation: "read \(file)", code: unreadableCode)
        }
        return Array(bytes[min(offset, bytes.count)..<min(offset + count, bytes.count)])
    }
    /// A bit flips behind everyone's back.
    mutating func flip(_ file: String, at offset: Int) throws(DiskError) {
        var bytes = try bytes(of: file)
        bytes[offset] ^= 1
        files[file] = bytes
    }
    mutating func flip(_ file: String, at offset: Int, bit: UInt8) { files[file]?[offset] ^= bit }
    mutating func keepOnly(prefix: String) { files = files.filter { $0.key.hasPrefix(prefix) } }
    mutating func lose(_ file: String) { files[file] = nil }
    private func hasRoom(for more: Int) -> Bool {
        capacity == .max || bytes + more <= capacity
    }
    private func bytes(of file: String) throws(DiskError) -> [UInt8] {
        guard let bytes = files[file] else { throw DiskError(operation: "open \(file)", code: 2) }
        return bytes
    }
    /// Does what a disk thread does; one that `endsAtFailure` tells a lack of room from other failures.
    mutating func perform(_ batch: DiskBatch, endsAtFailure: Bool, taking nanoseconds: UInt64)
        -> DiskCompletion
    {
        var result: Result<Void, DiskError> = .success(())
        for (position, operation) in batch.operations.enumerated() {
            do { try perform(operation) } catch {
                if endsAtFailure, batch.isUntouched(by: error, at: position) {
                    return .noRoom(number: batch.number, error)
                }
                result = .failure(error)
                break
            }
        }
        return .batch(
            number: batch.number,
            result: result,
            syncNanoseconds: nanoseconds,
            totalNanoseconds: nanoseconds
        )
    }
    mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        performed += 1
        if let failsFrom, performed > failsFrom {
            throw DiskError(operation: "\(operation)", code: 5)
        }
        switch operation {
        case .create(let file, let size):
            guard files[file] == nil else {
                throw DiskError(operation: "create \(file)", code: 17)
            }
            guard !isFull, hasRoom(for: size) else {
                throw DiskError(operation: "create \(file)", code: 28)
            }
            files[file] = [UInt8](repeating: 0, count: size)
        case .write(let file, let offset, let new):
            if let fullFor, file.hasPrefix(fullFor) {
                throw DiskError(operation: "write \(file)", code: 28)
            }
            var bytes = try bytes(of: file)
            if bytes.count < offset + new.count {
                guard !isFull, hasRoom(for: offset + new.count - bytes.count) else {
                    throw DiskError(operation: "write \(file)", code: 28)
                }
                bytes += [UInt8](repeating: 0, count: offset + new.count - bytes.count)
            }
            // Avoids a copy of the file.
            files[file] = nil
            bytes.replaceSubrange(offset..<offset + new.count, with: new)
            files[file] = bytes
        case .sync, .syncDirectory: break
        case .rename(let from, let to):
            files[to] = try bytes(of: from)
            files[from] = nil
            if let place = unreadable, place.file == from { unreadable?.file = to }
        case .remove(let file):
            _ = try bytes(of: file)
            files[file] = nil
            if let place = unreadable, place.file == file { unreadable = nil }
        case .truncate(let file, let size):
            var bytes = try bytes(of: file)
            bytes =
                Array(bytes.prefix(size)) + [UInt8](repeating: 0, count: max(0, size - bytes.count))
            files[file] = bytes
        }
    }
}
