internal import Digest
internal import Text

/// Why a query, a form or a path does not decode.
package enum FormError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A `%` without two hexadecimal digits behind it.
    case badEscape
    case tooManyPairs(limit: Int)

    package var description: String {
        switch self {
        case .badEscape: "a percent sign without two hexadecimal digits"
        case .tooManyPairs(let limit): "more than \(limit) fields"
        }
    }
}

package enum PercentDecoding {
    /// Decodes percent escapes strictly; for a path's segments.
    package static func decode(_ text: some Collection<UInt8>) throws(FormError) -> [UInt8] {
        let text = Array(text)
        var bytes: [UInt8] = []
        var index = 0
        while index < text.count {
            let byte = text[index]
            index += 1
            bytes.append(byte == UInt8(ascii: "%") ? try escape(in: text.span, at: &index) : byte)
        }
        return bytes
    }

    /// Takes the two digits behind a percent sign.
    static func escape(in text: Span<UInt8>, at index: inout Int) throws(FormError) -> UInt8 {
        guard index + 1 < text.count, let high = text[index].hexValue,
            let low = text[index + 1].hexValue
        else { throw .badEscape }
        index += 2
        return high << 4 | low
    }
}

package enum PercentEncoding {
    private static let hex = Array("0123456789ABCDEF".utf8)

    /// Escapes all but RFC 3986's unreserved characters.
    package static func encode(_ text: some Sequence<UInt8>) -> String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(2 * text.underestimatedCount)
        // Other modules call it unspecialised, where a generic iterator is slow.
        let all = Array(text)
        append(all.span, to: &bytes)
        return String(bounded: bytes)
    }

    package static func append(_ text: Span<UInt8>, to bytes: inout [UInt8]) {
        for index in text.indices {
            let byte = text[index]
            if byte.isUnreserved {
                bytes.append(byte)
            } else {
                bytes.append(UInt8(ascii: "%"))
                bytes.append(hex[Int(byte >> 4)])
                bytes.append(hex[Int(byte & 15)])
            }
        }
    }
}

/// The (name, value) pairs of a query or an `application/x-www-form-urlencoded` body, decoded, in
/// the order they came.
///
/// They lie decoded in one buffer; only what is asked for becomes a `String`.
package struct Form: Sendable {
    /// Most pairs that are taken unless told otherwise.
    package static let maxPairs = 128

    private struct Place {
        var name: Range<Int>
        var value: Range<Int>
    }
    private var bytes: [UInt8] = []
    private var places: [Place] = []
    /// A bit for the length of each name, modulo 64; most names that are asked for are absent.
    private var nameLengths: UInt64 = 0

    /// Decodes pairs; empty ones (`&&`) are skipped, a name without `=` has an empty value.
    package init(_ text: [UInt8], maxPairs: Int = Form.maxPairs) throws(FormError) {
        guard !text.isEmpty else { return }
        bytes = text
        places.reserveCapacity(min(maxPairs, 24, 1 + text.count / 4))
        let input = text.span
        var start = 0
        while start < input.count {
            let end = input.firstIndex(in: start..<input.count, of: UInt8(ascii: "&"))
            defer { start = end + 1 }
            guard start < end else { continue }
            guard places.count < maxPairs else { throw .tooManyPairs(limit: maxPairs) }
            let sign = input.firstIndex(in: start..<end, of: UInt8(ascii: "="))
            var place = Place(name: start..<sign, value: min(sign + 1, end)..<end)
            if input.firstIndex(in: start..<end, or: UInt8(ascii: "%"), UInt8(ascii: "+")) < end {
                place.name = try decode(place.name, of: input)
                place.value = try decode(place.value, of: input)
            }
            add(place)
        }
    }

    private mutating func add(_ place: Place) {
        places.append(place)
        nameLengths |= 1 &<< place.name.count
    }

    /// Decodes a part of the text over its copy in `bytes`, which works because decoding never lengthens.
    private mutating func decode(_ range: Range<Int>, of text: Span<UInt8>) throws(FormError)
        -> Range<Int>
    {
        let input = text.extracting(range)
        var output = bytes.mutableSpan
        var (index, end) = (0, range.lowerBound)
        while index < input.count {
            var byte = input[index]
            index += 1
            if byte == UInt8(ascii: "+") {
                byte = .space
            } else if byte == UInt8(ascii: "%") {
                byte = try PercentDecoding.escape(in: input, at: &index)
            }
            output[end] = byte
            end += 1
        }
        return range.lowerBound..<end
    }

    /// The pairs of a target's query; none without one.
    package init(query: Substring?, maxPairs: Int = Form.maxPairs) throws(FormError) {
        try self.init(query.map { Array($0.utf8) } ?? [], maxPairs: maxPairs)
    }

    /// The same for a request's query, without making a string of it.
    package init(queryOf request: Request) throws(FormError) {
        var text: [UInt8] = []
        text.append(span: request.target.utf8.span.extracting(last: request.queryLength))
        try self.init(text)
    }

    /// Pairs that are decoded already.
    package init(pairs: [(String, String)]) {
        for pair in pairs {
            let start = bytes.count
            bytes.append(utf8: pair.0)
            let middle = bytes.count
            bytes.append(utf8: pair.1)
            add(Place(name: start..<middle, value: middle..<bytes.count))
        }
    }

    package var count: Int { places.count }

    package func name(_ index: Int) -> ArraySlice<UInt8> { bytes[places[index].name] }

    package func value(_ index: Int) -> ArraySlice<UInt8> { bytes[places[index].value] }

    /// Every pair as text; for what is not hot.
    package var pairs: [(name: String, value: String)] {
        places.map {
            (
                String(bounded: bytes[$0.name]),
                String(bounded: bytes[$0.value])
            )
        }
    }

    /// The first value of a name, which compares with case.
    package func first(_ name: String) -> ArraySlice<UInt8>? {
        guard mayHave(name), let index = firstIndex(of: name.utf8.span, from: 0) else { return nil }
        return value(index)
    }

    package func firstText(_ name: String) -> String? {
        first(name).map { String(bounded: $0) }
    }

    /// How often a name occurs.
    package func count(_ name: String) -> Int {
        guard mayHave(name) else { return 0 }
        let name = name.utf8.span
        var (count, next) = (0, 0)
        while let index = firstIndex(of: name, from: next) {
            (count, next) = (count + 1, index + 1)
        }
        return count
    }

    private func mayHave(_ name: String) -> Bool { nameLengths & (1 &<< name.utf8.count) != 0 }

    @inline(__always)
    private func firstIndex(of name: Span<UInt8>, from start: Int) -> Int? {
        let (all, text) = (places.span, bytes.span)
        for index in start..<all.count
        where all[index].name.upperBound &- all[index].name.lowerBound == name.count {
            if text.extracting(all[index].name).equals(name) { return index }
        }
        return nil
    }
}

extension Form {
    /// The pair that `appendSorted` puts first.
    package var firstSortedIndex: Int? {
        places.indices.min { compare(places[$0], places[$1]) < 0 }
    }

    /// Appends names and values, sorted by the bytes of the names, then of the values; of equal pairs one.
    package func appendSorted(to text: inout [UInt8]) {
        // Most comparisons end within eight bytes, which one integer holds.
        var order = places.indices.map { (prefix: prefix(places[$0].name), index: $0) }
        order.sort { a, b in
            guard a.prefix == b.prefix else { return a.prefix < b.prefix }
            return compare(places[a.index], places[b.index]) < 0
        }
        var last: Place?
        for (_, index) in order {
            let place = places[index]
            if let last, compare(last, place) == 0 { continue }
            text.append(span: bytes.span.extracting(place.name))
            text.append(span: bytes.span.extracting(place.value))
            last = place
        }
    }

    /// The first eight bytes in an order that integers keep; a shorter name is filled up with zeros.
    private func prefix(_ range: Range<Int>) -> UInt64 {
        var prefix: UInt64 = 0
        for offset in 0..<8 {
            prefix <<= 8
            if offset < range.count { prefix |= UInt64(bytes[range.lowerBound + offset]) }
        }
        return prefix
    }

    private func compare(_ a: Place, _ b: Place) -> Int {
        let names = compare(a.name, b.name)
        return names == 0 ? compare(a.value, b.value) : names
    }

    private func compare(_ a: Range<Int>, _ b: Range<Int>) -> Int {
        for offset in 0..<min(a.count, b.count) {
            let x = bytes[a.lowerBound + offset]
            let y = bytes[b.lowerBound + offset]
            guard x == y else { return x < y ? -1 : 1 }
        }
        return a.count - b.count
    }
}
