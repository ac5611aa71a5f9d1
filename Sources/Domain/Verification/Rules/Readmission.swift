/// A node's data directory takes the place of the one before.
package struct Readmission: Hashable, Sendable {
    /// A directory's random number, in two halves.
    package struct Directory: Hashable, Sendable {
        package var high: UInt64
        package var low: UInt64
        package init(high: UInt64, low: UInt64) {
            self.high = high
            self.low = low
        }
    }
    package var node: UInt32
    /// The directory's random number, in two halves.
    package var high: UInt64
    package var low: UInt64
    /// The one that it takes the place of, as whoever asks knows it; `nil` where none is known.
    ///
    /// Where another one stands for the node by then, the command came too late and does nothing.
    package var replaces: Directory?
    package var request: RequestID
    package init(
        node: UInt32,
        high: UInt64,
        low: UInt64,
        replaces: Directory? = nil,
        request: RequestID
    ) {
        self.node = node
        self.high = high
        self.low = low
        self.replaces = replaces
        self.request = request
    }

    package var directory: Directory { Directory(high: high, low: low) }
}

/// A readmission that was applied.
package struct Admission: Hashable, Sendable {
    package var readmission: Readmission
    package var index: EntryIndex
    init(_ readmission: Readmission, index: EntryIndex) {
        self.readmission = readmission
        self.index = index
    }
}
