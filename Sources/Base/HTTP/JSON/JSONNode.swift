/// A JSON or JSON5 value as a tree.
package enum JSONNode: Sendable {
    /// A value with its place: an object's member, a list's item, or the whole document.
    package struct Entry: Sendable {
        /// Empty unless it is a member.
        package var name = ""
        /// The line of a member's name, or else of the value; counted from 1.
        package var line: Int
        package var value: JSONNode

        package init(name: String = "", line: Int, value: JSONNode) {
            (self.name, self.line, self.value) = (name, line, value)
        }
    }

    case null
    case bool(Bool)
    /// A whole number in any spelling, such as `60`, `60.0` or `6e1`.
    case integer(Int128)
    /// No setting or member takes one, so its value is not kept.
    case fraction
    /// Infinity, NaN, or more than 38 digits.
    case outOfRange
    case string(String)
    case array([Entry])
    /// In the order of the text, duplicates included. No name has been hashed or compared.
    case object([Entry])

    /// What the value is, for messages; never what it says.
    package var kind: String {
        switch self {
        case .null: "null"
        case .bool: "a Boolean"
        case .integer: "a whole number"
        case .fraction: "a number with a fraction"
        case .outOfRange: "a number out of range"
        case .string: "a string"
        case .array: "a list"
        case .object: "an object"
        }
    }
}
