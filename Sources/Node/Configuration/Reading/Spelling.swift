extension String {
    /// Whether this is a likely slip for `name`.
    ///
    /// A short word gets one edit, or it would resemble too many.
    package func resembles(_ name: String) -> Bool {
        let edits = count < 5 ? 1 : 2
        return abs(count - name.count) <= edits && distance(from: name) <= edits
    }

    /// The number of single-character edits between two names (Levenshtein).
    func distance(from other: String) -> Int {
        let other = Array(other)
        var row = Array(0...other.count)
        for (i, character) in enumerated() {
            var diagonal = row[0]
            row[0] = i + 1
            for (j, candidate) in other.enumerated() {
                let substituted = diagonal + (character == candidate ? 0 : 1)
                diagonal = row[j + 1]
                row[j + 1] = Swift.min(substituted, row[j] + 1, row[j + 1] + 1)
            }
        }
        return row[other.count]
    }
}
