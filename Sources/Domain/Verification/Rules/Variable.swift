/// Text that an open supplies for a `{name}` in the prompts, such as an amount or a payee.
package struct Variable: Hashable, Sendable {
    /// Why the spoken amount may not be the intended one.
    ///
    /// Only earlier releases accepted such amounts. Their opens are stored with the warning, which a repeat must show.
    package enum Warning: UInt8, Sendable {
        case assumedThousands = 1
        case unreadable, otherNotation, assumedDollars, noMinorUnit
    }

    package var name: String
    package var value: String
    /// What calls hear in place of the value; needs level 5, and repeated opens do not compare it.
    package var spoken: String?
    /// Needs level 6.
    package var warning: Warning?

    package init(name: String, value: String) {
        self.name = name
        self.value = value
    }

    var byteCount: Int { name.utf8.count + value.utf8.count + (spoken?.utf8.count ?? 0) }

    /// `==` follows Unicode's tables, which replicas with other toolchains need not share.
    func hasSameBytes(as other: Variable) -> Bool {
        name.utf8.elementsEqual(other.name.utf8) && value.utf8.elementsEqual(other.value.utf8)
    }
}

extension [UInt8] {
    mutating func append(_ variables: [Variable]) {
        append(varint: UInt64(variables.count))
        for variable in variables {
            append(text: variable.name)
            append(text: variable.value)
        }
    }

    mutating func append(spokenFormsOf variables: [Variable], at level: FeatureLevel) {
        for variable in variables {
            append(optionalText: variable.spoken)
            if level.rules.warnsOfAmounts { append(orZero: variable.warning) }
        }
    }
}

extension ByteReader {
    mutating func variables() throws(CommandDecodeError) -> [Variable] {
        var variables: [Variable] = []
        for _ in 0..<(try count(ofAtLeast: 2)) {
            variables.append(Variable(name: try text("variable"), value: try text("variable")))
        }
        return variables
    }

    mutating func readSpokenForms(of variables: inout [Variable], at level: FeatureLevel)
        throws(CommandDecodeError)
    {
        for index in variables.indices {
            variables[index].spoken = try optionalText("spoken form")
            if level.rules.warnsOfAmounts { variables[index].warning = try rawOrZero("warning") }
        }
    }
}
