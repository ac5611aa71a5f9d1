/// Pages of a disk's files that the medium does not give back until they are written again.
struct BadPages {
    static let size = 4096

    private var pages: [(file: Int, page: Int)] = []

    var isEmpty: Bool { pages.isEmpty }

    mutating func add(_ offset: Int, of file: Int) { pages.append((file, offset / Self.size)) }

    func isBad(_ range: Range<Int>, of file: Int) -> Bool {
        pages.contains { $0.file == file && Self.bytes($0.page).overlaps(range) }
    }

    /// Whole pages are as good as new when they are written.
    ///
    /// - Returns: false if part of a bad one is to be written: the system would have to read the rest of it first.
    mutating func write(_ range: Range<Int>, of file: Int) -> Bool {
        pages.removeAll { bad in
            let bytes = Self.bytes(bad.page)
            return bad.file == file && range.lowerBound <= bytes.lowerBound
                && range.upperBound >= bytes.upperBound
        }
        return !isBad(range, of: file)
    }

    /// Where the bad pages of a file begin.
    func offsets(in file: Int) -> [Int] {
        pages.filter { $0.file == file }.map { $0.page * Self.size }
    }

    private static func bytes(_ page: Int) -> Range<Int> { page * size..<(page + 1) * size }
}
