/// Mono audio with 16-bit samples.
package struct Sound: Hashable, Sendable {
    /// Samples per second.
    package let rate: Int
    package let samples: [Int16]

    /// The rate of a telephone line.
    package static let telephoneRate = 8000
    /// About 48 dB below full scale.
    private static let silenceLevel = 128

    package init(rate: Int, samples: [Int16]) { (self.rate, self.samples) = (rate, samples) }

    /// The samples in little-endian order, without a header.
    package var rawBytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(2 * samples.count)
        for sample in samples {
            bytes.append(UInt8(truncatingIfNeeded: sample))
            bytes.append(UInt8(truncatingIfNeeded: sample >> 8))
        }
        return bytes
    }

    /// Keeps only 20 ms of the silence at each end, and nothing of a sound that is all silence.
    package func trimmed() -> Sound {
        func isAudible(_ sample: Int16) -> Bool { sample.magnitude > Self.silenceLevel }
        guard let first = samples.firstIndex(where: isAudible),
            let last = samples.lastIndex(where: isAudible)
        else { return Sound(rate: rate, samples: []) }
        let margin = rate / 50
        let kept = (first - margin..<last + 1 + margin).clamped(to: samples.indices)
        return Sound(rate: rate, samples: Array(samples[kept]))
    }

    /// The same sound after a silence.
    package func delayed(by silence: Duration) -> Sound {
        let count = Int(silence / .seconds(1) * Double(rate))
        return Sound(rate: rate, samples: repeatElement(0, count: count) + samples)
    }

    /// Lowers the rate to a telephone's.
    ///
    /// A windowed sinc filter removes what would otherwise alias.
    package func forTelephone() -> Sound {
        guard rate > Self.telephoneRate else { return self }
        let filter = LowPassFilter(rate: rate)
        let count = samples.count * Self.telephoneRate / rate
        let resampled = (0..<count).map { index in
            let (position, remainder) = (index * rate).quotientAndRemainder(
                dividingBy: Self.telephoneRate
            )
            let phase = remainder * LowPassFilter.phases / Self.telephoneRate
            return filter.value(of: samples, at: position, phase: phase)
        }
        return Sound(rate: Self.telephoneRate, samples: resampled)
    }
}
