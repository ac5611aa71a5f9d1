import Text

extension JSONNode {
    /// Reads a number, `true`, `false` or `null`; `nil` for any other token.
    init?(literal token: ArraySlice<UInt8>, as dialect: JSONParser.Dialect) {
        var rest = token
        let isJSON5 = dialect == .json5
        let isNegative = rest.take("-")
        if isJSON5, !isNegative { _ = rest.take("+") }
        if token.elementsEqual("true".utf8) || token.elementsEqual("false".utf8) {
            self = .bool(token.count == 4)
        } else if token.elementsEqual("null".utf8) {
            self = .null
        } else if isJSON5, rest.elementsEqual("Infinity".utf8) || rest.elementsEqual("NaN".utf8) {
            self = .outOfRange
        } else if isJSON5, rest.take("0x") || rest.take("0X") {
            guard !rest.isEmpty, rest.allSatisfy(\.isHexDigit) else { return nil }
            let value = Int128(String(bounded: rest), radix: 16)
            self = value.map { .integer(isNegative ? -$0 : $0) } ?? .outOfRange
        } else {
            self.init(decimal: rest, isNegative: isNegative, isJSON5: isJSON5)
        }
    }

    /// Exact: by way of `Double`, large sequence numbers would be rounded.
    private init?(decimal token: ArraySlice<UInt8>, isNegative: Bool, isJSON5: Bool) {
        let zero = UInt8(ascii: "0")
        var rest = token
        let whole = rest.takeDigits()
        let hasPoint = rest.take(".")
        let decimals = rest.takeDigits()
        // People write JSON5, and to many of them `1.000` is a thousand.
        let mayBeThousands = isJSON5 && decimals.count == 3 && rest.isEmpty
        var exponent = -decimals.count
        if rest.take("e") || rest.take("E") {
            let sign = rest.take("-") ? -1 : 1
            if sign > 0 { _ = rest.take("+") }
            let digits = rest.takeDigits()
            guard !digits.isEmpty else { return nil }
            exponent += sign * digits.reduce(0) { min($0 * 10 + Int($1 - zero), 1 << 40) }
        }
        // JSON5 also has `.5` and `5.`.
        let hasDigits =
            isJSON5
            ? !whole.isEmpty || !decimals.isEmpty : !whole.isEmpty && hasPoint != decimals.isEmpty
        guard rest.isEmpty, hasDigits, whole.count < 2 || whole.first != zero else { return nil }
        var digits = (decimals.isEmpty ? whole : whole + decimals).drop { $0 == zero }
        while digits.last == zero {
            digits.removeLast()
            exponent += 1
        }
        if digits.isEmpty {
            self = .integer(0)
        } else if exponent < 0 || mayBeThousands {
            self = .fraction
        } else if digits.count + exponent > 38 {
            self = .outOfRange
        } else {
            var value = digits.reduce(Int128(0)) { $0 * 10 + Int128($1 - zero) }
            for _ in 0..<exponent { value *= 10 }
            self = .integer(isNegative ? -value : value)
        }
    }
}

extension ArraySlice<UInt8> {
    fileprivate mutating func take(_ text: String) -> Bool {
        guard starts(with: text.utf8) else { return false }
        self = dropFirst(text.utf8.count)
        return true
    }

    fileprivate mutating func takeDigits() -> Self {
        let digits = prefix { $0.isDigit }
        self = dropFirst(digits.count)
        return digits
    }
}
