/// Finds the samples of a metrics page that are not 0; it is here because this module is optimised.
func nonzeroSamples(in page: [UInt8]) -> [(series: String, value: String)] {
    let (newline, space) = (UInt8(ascii: "\n"), UInt8(ascii: " "))
    var samples: [(series: String, value: String)] = []
    var start = 0
    for end in page.indices where page[end] == newline {
        defer { start = end + 1 }
        let isZero = page[end - 1] == UInt8(ascii: "0") && page[end - 2] == space
        guard !isZero, page[start] != UInt8(ascii: "#"),
            let gap = page[start..<end].lastIndex(of: space)
        else { continue }
        samples.append(
            (
                String(decoding: page[start..<gap], as: UTF8.self),
                String(decoding: page[gap + 1..<end], as: UTF8.self)
            )
        )
    }
    return samples
}
