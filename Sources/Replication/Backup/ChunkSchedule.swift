/// Plans the requests for a range of bytes or log entries, and puts their chunks back in order.
///
/// The node decides where a chunk ends. So the range is cut into stripes, each of which is read chunk by chunk.
package struct ChunkSchedule {
    /// With so many chunks waiting for an earlier one, only that one is requested.
    private static let maxBuffered = 128

    private let chunksPerStripe: UInt64
    private let end: UInt64
    /// The next position to hand out, and the first that no stripe covers.
    package private(set) var position: UInt64
    private var unplanned: UInt64
    /// Zero until the first chunk has arrived.
    private var stripeLength: UInt64 = 0
    /// The rests of stripes, in order.
    private var wanted: [Range<UInt64>]
    private var buffered: [UInt64: (bytes: [UInt8], end: UInt64)] = [:]

    /// Where chunks differ in length, a stripe's last one is partly wasted, so it should have several.
    package init(_ range: Range<UInt64>, chunksPerStripe: UInt64) {
        self.chunksPerStripe = chunksPerStripe
        end = range.upperBound
        position = range.lowerBound
        unplanned = range.upperBound
        wanted = range.isEmpty ? [] : [range]
    }

    package var isDone: Bool { position == end }

    /// Request the chunk at its lower bound.
    package mutating func nextRequest() -> Range<UInt64>? {
        guard buffered.count < Self.maxBuffered || wanted.first?.lowerBound == position else {
            return nil
        }
        guard wanted.isEmpty else { return wanted.removeFirst() }
        guard unplanned < end else { return nil }
        let stripe = unplanned..<min(unplanned + stripeLength, end)
        unplanned = stripe.upperBound
        return stripe
    }

    /// `length` is that of the whole chunk, at least 1; `bytes` hold only its part within the request.
    package mutating func arrived(_ bytes: [UInt8], length: UInt64, for request: Range<UInt64>) {
        let reached = min(request.lowerBound + length, request.upperBound)
        buffered[request.lowerBound] = (bytes, reached)
        if stripeLength == 0 {
            unplanned = reached
        } else if reached < request.upperBound {
            wanted.append(reached..<request.upperBound)
            wanted.sort { $0.lowerBound < $1.lowerBound }
        }
        stripeLength = length * chunksPerStripe
    }

    package mutating func takeNext() -> [UInt8]? {
        guard let chunk = buffered.removeValue(forKey: position) else { return nil }
        position = chunk.end
        return chunk.bytes
    }
}
