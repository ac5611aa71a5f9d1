/// A failed check.
struct Violation: Error, CustomStringConvertible {
    let expectation: String

    var description: String { "expected that \(expectation)" }
}

func check(_ condition: Bool, _ expectation: @autoclosure () -> String) throws {
    guard condition else { throw Violation(expectation: expectation()) }
}

func require<Value>(_ value: Value?, _ expectation: @autoclosure () -> String) throws -> Value {
    guard let value else { throw Violation(expectation: expectation()) }
    return value
}
