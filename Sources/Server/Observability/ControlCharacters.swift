extension Unicode.Scalar {
    /// Whether it steers a terminal, breaks a line or reorders the text around it.
    var isControl: Bool {
        switch value {
        case 0..<0x20, 0x7f...0x9f, 0x2028...0x202e, 0x2066...0x2069: true
        default: false
        }
    }
}

extension String {
    /// The text with each control character written as a JSON escape, such as `\n` or `\u001b`.
    ///
    /// With `keepingLayout`, tabs and line ends (LF or CR LF) stay as they are.
    package func escapingControls(keepingLayout: Bool = false) -> String {
        guard unicodeScalars.contains(where: \.isControl) else { return self }
        var text = ""
        var rest = unicodeScalars[...]
        while let scalar = rest.popFirst() {
            let isLayout = scalar == "\n" || scalar == "\t" || scalar == "\r" && rest.first == "\n"
            switch scalar {
            case _ where !scalar.isControl || isLayout && keepingLayout:
                text.unicodeScalars.append(scalar)
            case "\n": text += #"\n"#
            case "\r": text += #"\r"#
            case "\t": text += #"\t"#
            default: text += #"\u"# + String(0x10000 + scalar.value, radix: 16).dropFirst()
            }
        }
        return text
    }
}
