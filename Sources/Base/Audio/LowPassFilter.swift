import Glibc

/// Passes the telephone band, and interpolates between samples.
struct LowPassFilter {
    /// How many positions it tells apart between two samples.
    static let phases = 160
    private static let cutoffHertz = 3600.0
    private static let fractionBits = 14

    /// Samples on each side of the centre: 2.5 ms.
    private let radius: Int
    /// One row for each phase.
    ///
    /// Fixed-point sums can be vectorised, and this is most of the work for a prompt.
    private let weights: [[Int16]]

    init(rate: Int) {
        let radius = rate / 400
        let cutoff = 2 * Self.cutoffHertz / Double(rate)
        self.radius = radius
        weights = (0..<Self.phases).map { phase in
            (-radius...radius).map { offset in
                let distance = Double(offset) - Double(phase) / Double(Self.phases)
                let angle = Double.pi * cutoff * distance
                let hann = 0.5 + 0.5 * cos(Double.pi * distance / Double(radius + 1))
                let weight = cutoff * hann * (angle == 0 ? 1 : sin(angle) / angle)
                return Int16((weight * Double(1 << Self.fractionBits)).rounded())
            }
        }
    }

    /// The filtered signal `phase / phases` of a sample after `position`.
    func value(of samples: [Int16], at position: Int, phase: Int) -> Int16 {
        let (row, start) = (weights[phase], position - radius)
        let range = (start..<start + row.count).clamped(to: samples.indices)
        let inputs = samples.span.extracting(range)
        let factors = row.span.extracting(droppingFirst: range.lowerBound - start)
        var sum: Int32 = 0
        for index in 0..<min(inputs.count, factors.count) {
            sum &+= Int32(inputs[index]) &* Int32(factors[index])
        }
        return Int16(clamping: sum >> Self.fractionBits)
    }
}
