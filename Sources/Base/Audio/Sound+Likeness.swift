extension Sound {
    /// As a share of the energy.
    ///
    /// A voice's noise makes about 0.2%, and one other digit in seven at least 4%.
    private static let maxDifference = 0.005

    /// Whether both are the same recording, apart from faint noise and the length of one pause.
    package func isLike(_ other: Sound) -> Bool {
        let extra = other.samples.count - samples.count
        guard extra >= 0 else { return other.isLike(self) }
        // Before the pause the sounds are aligned at their starts, and behind it at their ends.
        var matchAtStart = 0
        var bestMatch = 0
        for index in samples.indices {
            let sample = Int(samples[index])
            matchAtStart += sample * Int(other.samples[index])
            bestMatch = max(matchAtStart, bestMatch + sample * Int(other.samples[index + extra]))
        }
        let total = energy + other.energy
        return Double(total - 2 * bestMatch) <= Self.maxDifference * Double(total)
    }

    private var energy: Int { samples.reduce(0) { $0 + Int($1) * Int($1) } }
}
