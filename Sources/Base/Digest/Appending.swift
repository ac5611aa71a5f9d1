/// `append(contentsOf:)` takes twice as many instructions, and a request appends about 70 short texts.
extension [UInt8] {
    package mutating func append(span bytes: Span<UInt8>) {
        append(addingCapacity: bytes.count) { output in
            unsafe output.withUnsafeMutableBufferPointer { buffer, count in
                unsafe bytes.withUnsafeBufferPointer { source in
                    guard let from = source.baseAddress, let to = buffer.baseAddress else { return }
                    unsafe (to + count).initialize(from: from, count: source.count)
                    count += source.count
                }
            }
        }
    }

    /// The standard initializers that fill a buffer look up the array's type each time, which doubles their cost.
    @inline(__always)
    init(atMost count: Int, fill: (inout OutputSpan<UInt8>) -> Void) {
        self.init()
        append(addingCapacity: count, initializingWith: fill)
    }

    /// The same for a C function.
    @inline(__always)
    init(written count: Int, by write: (UnsafeMutableBufferPointer<UInt8>, inout Int) -> Void) {
        self.init(atMost: count) { unsafe $0.withUnsafeMutableBufferPointer(write) }
    }

    package mutating func append(utf8 text: String) { append(span: text.utf8.span) }

    /// Appends the texts one after another; interpolation would allocate again for almost every part.
    package mutating func append(joining parts: String...) {
        reserveCapacity(count + parts.reduce(0) { $0 + $1.utf8.count })
        for part in parts { append(utf8: part) }
    }
}
