/// Keeps a large value on the heap, so that copying its owner retains one object instead of each of the value's fields.
@propertyWrapper
package struct Indirect<Value: Hashable & Sendable>: Hashable, Sendable {
    /// A constant of a class is read in place, where an indirect enum's payload is copied.
    private final class Box: Sendable {
        let value: Value
        init(_ value: Value) { self.value = value }
    }

    private var box: Box

    package init(wrappedValue: Value) { box = Box(wrappedValue) }

    package var wrappedValue: Value {
        get { box.value }
        set { box = Box(newValue) }
    }

    package static func == (a: Self, b: Self) -> Bool { a.box.value == b.box.value }
    package func hash(into hasher: inout Hasher) { hasher.combine(box.value) }
}
