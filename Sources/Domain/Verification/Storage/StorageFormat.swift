/// What a node may write to its data directory at a feature level.
///
/// Until the upgrade is finished, the release that wrote the directory must still be able to open it.
package struct StorageFormat: Sendable {
    /// A checkpoint carries the cluster's members.
    package let hasMembership: Bool
    /// The manifest says when each data file was written.
    package let hasWriteTimes: Bool
    /// The manifest says how old the oldest record of each data file is.
    package let hasRecordAges: Bool
}

extension FeatureLevel {
    package var storage: StorageFormat {
        StorageFormat(
            hasMembership: self >= .two,
            hasWriteTimes: self >= .three,
            hasRecordAges: self >= .six
        )
    }
}
