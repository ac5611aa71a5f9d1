/// A version of the replicated rules and their formats.
///
/// A cluster changes level by an activation entry, so all replicas change at the same index. Each open and callback
/// carries the level of the node that received it, and an attempt keeps the level of its open. That keeps the responses
/// to older callbacks, which are recomputed and not stored, the same.
package struct FeatureLevel: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let number: UInt8
    package init(_ number: UInt8) { self.number = number }

    /// Release 0.1: every call of a verified attempt goes to the verified target.
    static let one = FeatureLevel(1)
    /// Release 0.2: only the verified call does.
    static let two = FeatureLevel(2)
    /// Release 0.3: a key counts only from the call that heard its prompt.
    static let three = FeatureLevel(3)
    /// Release 0.4: a recording does not pass, and a person who follows the prompts does.
    static let four = FeatureLevel(4)
    /// Release 0.5: the payer hears the right amount, and need not wait for silence.
    static let five = FeatureLevel(5)
    /// Release 0.6: a wrong clock does no lasting harm.
    static let six = FeatureLevel(6)
    /// Release 0.7: harm stays in proportion to its cause.
    static let seven = FeatureLevel(7)
    /// Release 0.8: nothing goes wrong in silence.
    static let eight = FeatureLevel(8)
    /// Release 0.9: whoever follows the manual is safe.
    static let nine = FeatureLevel(9)
    /// Release 0.11: nothing verifies wrongly.
    static let ten = FeatureLevel(10)
    /// Release 0.12: a team's own IVRs get limits, fraud reports and disputes.
    static let eleven = FeatureLevel(11)
    package static let newest = eleven
    /// The oldest level that a node serves, which is the previous release's; older ones exist only in stored data.
    package static let floor = ten
    /// That of every log before its first activation.
    package static let initial = one

    package var isServed: Bool { self >= .floor }

    package static func < (a: FeatureLevel, b: FeatureLevel) -> Bool { a.number < b.number }
    package var description: String { "\(number)" }
}

extension ByteReader {
    /// Reads the format version of a command, record or checkpoint head, which is its level.
    mutating func level() throws(CommandDecodeError) -> FeatureLevel {
        let level = FeatureLevel(try byte())
        guard level >= .one, level <= .newest else { throw .unsupportedVersion(level.number) }
        return level
    }
}
