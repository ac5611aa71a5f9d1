/// Keeps a large value on the heap, so that copying its owner retains one object instead of each of the value's fields.
@propertyWrapper
package enum Indirect<Value: Hashable & Sendable>: Hashable, Sendable {
    indirect case value(Value)

    package init(wrappedValue: Value) { self = .value(wrappedValue) }

    package var wrappedValue: Value {
        get {
            switch self {
            case .value(let value): value
            }
        }
        set { self = .value(newValue) }
    }
}
