internal import Digest
internal import Text

/// Header fields in the order they came; names compare without case.
///
/// The fields lie in one buffer as they came off the wire; a name or value becomes a `String` only
/// when it is asked for, since most of a request's fields never are.
package struct Headers: Sendable {
    package struct Field: Hashable, Sendable {
        package var name: String
        package var value: String
    }

    /// Where a field lies in `bytes`.
    struct Place: Sendable {
        var name: Range<UInt32>
        var value: Range<UInt32>
    }

    private(set) var bytes: [UInt8]
    private(set) var places: [Place]

    package init(_ fields: [(String, String)] = []) {
        bytes = []
        places = []
        for field in fields { append(field.0, field.1) }
    }

    init(bytes: [UInt8], places: [Place]) {
        self.bytes = bytes
        self.places = places
    }

    /// Every field, decoded; for tests and for what is not hot.
    package var fields: [Field] {
        places.map { Field(name: text(in: $0.name), value: text(in: $0.value)) }
    }

    package mutating func append(_ name: String, _ value: String) {
        if places.isEmpty {
            bytes.reserveCapacity(128)
            places.reserveCapacity(4)
        }
        let start = UInt32(bytes.count)
        bytes.append(utf8: name)
        let middle = UInt32(bytes.count)
        bytes.append(utf8: value)
        places.append(Place(name: start..<middle, value: middle..<UInt32(bytes.count)))
    }

    /// Shares the other's storage if there is no field yet.
    package mutating func append(contentsOf other: Headers) {
        guard !places.isEmpty else { return self = other }
        for field in other.fields { append(field.name, field.value) }
    }

    /// The first value of a field, whose name is given in lower case, with `?` for what is not ASCII.
    package func first(_ name: String) -> String? { firstBytes(name).map(String.init(asciiOnly:)) }

    /// The same for all its values.
    package func all(_ name: String) -> [String] {
        var values: [String] = []
        var next = 0
        while let index = firstIndex(of: name.utf8.span, from: next) {
            values.append(String(asciiOnly: value(index)))
            next = index + 1
        }
        return values
    }

    /// The items of a list field in lower case; commas and blanks separate them.
    package func items(_ name: String) -> [String] {
        // Splitting bytes is ten times as fast as splitting characters.
        all(name).flatMap { value in
            value.utf8.map(\.lowercased).split { $0 == UInt8(ascii: ",") || $0.isBlank }
                .map(String.init(asciiOnly:))
        }
    }

    /// The first value of a field, whose name is given in lower case, as bytes.
    package func firstBytes(_ name: String) -> ArraySlice<UInt8>? {
        guard let index = firstIndex(of: name.utf8.span, from: 0) else { return nil }
        return value(index)
    }

    /// How often a field occurs, whose name is given in lower case.
    package func count(_ name: String) -> Int {
        let name = name.utf8.span
        var (count, next) = (0, 0)
        while let index = firstIndex(of: name, from: next) {
            (count, next) = (count + 1, index + 1)
        }
        return count
    }

    /// Whether there is one `Content-Type` and it is this type, given in lower case, with any
    /// parameters.
    package func hasMediaType(_ type: String) -> Bool {
        let field = "content-type"
        let (name, wanted) = (field.utf8.span, type.utf8.span)
        guard let index = firstIndex(of: name, from: 0),
            firstIndex(of: name, from: index + 1) == nil
        else { return false }
        let range = places[index].value
        let value = bytes.span.extracting(Int(range.lowerBound)..<Int(range.upperBound))
        guard value.extracting(first: wanted.count).equals(wanted, ignoringCase: true) else {
            return false
        }
        for at in wanted.count..<value.count where !value[at].isBlank {
            return value[at] == UInt8(ascii: ";")
        }
        return true
    }

    private func value(_ index: Int) -> ArraySlice<UInt8> {
        bytes[Int(places[index].value.lowerBound)..<Int(places[index].value.upperBound)]
    }

    private func text(in range: Range<UInt32>) -> String {
        String(bounded: bytes[Int(range.lowerBound)..<Int(range.upperBound)])
    }

    @inline(__always)
    private func firstIndex(of name: Span<UInt8>, from start: Int) -> Int? {
        let (all, text) = (places.span, bytes.span)
        for index in start..<all.count
        where all[index].name.upperBound &- all[index].name.lowerBound == name.count {
            let own = text.extracting(droppingFirst: Int(all[index].name.lowerBound))
            if own.extracting(first: name.count).equals(name, ignoringCase: true) { return index }
        }
        return nil
    }
}
