import Verification

/// Levels below the floor, for the tests of stored data.
extension FeatureLevel {
    static let one = FeatureLevel(1)
    static let two = FeatureLevel(2)
    static let four = FeatureLevel(4)
    static let seven = FeatureLevel(7)
}
