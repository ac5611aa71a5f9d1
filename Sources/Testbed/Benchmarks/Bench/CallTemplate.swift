/// The bytes of a request or response of `BenchCall.sample`, with places for the numbers of any other call.
///
/// Formatting each request anew would make the load generator slower than the nodes.
struct CallTemplate {
    private let bytes: [UInt8]
    private let attemptPlaces: [Int]
    private let customerPlaces: [Int]

    init(_ text: String) {
        let bytes = Array(text.utf8)
        func places(of number: Int) -> [Int] {
            bytes.ranges(of: BenchCall.padded(UInt64(number), radix: 10).utf8).map(\.upperBound)
        }
        self.bytes = bytes
        attemptPlaces = places(of: BenchCall.sample)
        customerPlaces = places(of: BenchCall.customer(of: BenchCall.sample))
    }

    func append(for attempt: Int, to output: inout [UInt8]) {
        let start = output.count
        output.append(contentsOf: bytes)
        var written = output.mutableSpan
        for end in attemptPlaces { Self.write(attempt, before: start + end, in: &written) }
        for end in customerPlaces {
            Self.write(BenchCall.customer(of: attempt), before: start + end, in: &written)
        }
    }

    func bytes(for attempt: Int) -> [UInt8] {
        var output: [UInt8] = []
        append(for: attempt, to: &output)
        return output
    }

    private static func write(_ number: Int, before end: Int, in bytes: inout MutableSpan<UInt8>) {
        var rest = number
        for place in 1...BenchCall.width {
            bytes[end - place] = UInt8(ascii: "0") + UInt8(rest % 10)
            rest /= 10
        }
    }
}
