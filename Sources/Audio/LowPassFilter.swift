import Glibc

/// Passes the telephone band, and interpolates between samples.
struct LowPassFilter {
    /// How many positions it tells apart between two samples.
    static let phases = 160
    private static let cutoffHertz = 3600.0

    /// Samples on each side of the centre: 2.5 ms.
    private let radius: Int
    /// One row for each phase.
    private let weights: [[Float]]

    init(rate: Int) {
        let radius = rate / 400
        let cutoff = 2 * Self.cutoffHertz / Double(rate)
        self.radius = radius
        weights = (0..<Self.phases).map { phase in
            (-radius...radius).map { offset in
                let distance = Double(offset) - Double(phase) / Double(Self.phases)
                let angle = Double.pi * cutoff * distance
                let hann = 0.5 + 0.5 * cos(Double.pi * distance / Double(radius + 1))
                return Float(cutoff * hann * (angle == 0 ? 1 : sin(angle) / angle))
            }
        }
    }

    /// The filtered signal `phase / phases` of a sample after `position`.
    func value(of samples: [Int16], at position: Int, phase: Int) -> Int16 {
        let (row, start) = (weights[phase], position - radius)
        var sum: Float = 0
        for index in (start..<start + row.count).clamped(to: samples.indices) {
            sum += Float(samples[index]) * row[index - start]
        }
        return Int16(clamping: Int(sum.rounded()))
    }
}
