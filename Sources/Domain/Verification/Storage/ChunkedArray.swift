/// An array that grows without moving its elements, which with hundreds of thousands would hold up the loop.
struct ChunkedArray<Element: Sendable>: Sendable {
    private static var chunkBits: Int { 10 }
    private static var chunkSize: Int { 1 << chunkBits }
    private var chunks: [[Element]] = []
    private(set) var count = 0

    subscript(position: Int) -> Element {
        @inline(__always)
        _read {
            // A span lends the element, which an array would copy.
            let chunk = chunks[position >> Self.chunkBits]
            let elements = chunk.span
            yield elements[position & (Self.chunkSize - 1)]
        }
        @inline(__always)
        _modify { yield &chunks[position >> Self.chunkBits][position & (Self.chunkSize - 1)] }
    }

    /// Passes an element to `body` in place, where `body(self[position])` would copy it.
    @inline(__always)
    func read<Result>(_ position: Int, _ body: (Element) -> Result) -> Result {
        let chunk = chunks[position >> Self.chunkBits]
        return chunk.span.read(position & (Self.chunkSize - 1)) { body($0) }
    }

    mutating func append(_ element: consuming Element) {
        if count.isMultiple(of: Self.chunkSize) {
            chunks.append([])
            chunks[chunks.count - 1].reserveCapacity(Self.chunkSize)
        }
        chunks[chunks.count - 1].append(element)
        count += 1
    }
}

extension Span where Element: ~Copyable {
    /// The compiler may not copy the element here, and Swift 6.3 adds no copy when it specializes the call.
    @inline(__always)
    func read<Result>(_ index: Int, _ body: (borrowing Element) -> Result) -> Result {
        body(self[index])
    }
}
