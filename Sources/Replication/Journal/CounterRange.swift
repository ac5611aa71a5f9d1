extension UInt64 {
    /// Whether a decoded log index, term or sequence number leaves room for increments and signed differences.
    ///
    /// No cluster counts this far: Raft drops messages with larger numbers.
    @inlinable
    package var isInCounterRange: Bool { self <= 1 << 62 }
}
