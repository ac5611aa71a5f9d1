import Providers
import Testing

@Suite struct E164Tests {
    @Test(
        "a national prefix after the country code is refused",
        arguments: [
            "+490900123456", "+4402079460000", "+35301234567", "+118765550100", "+10876555010",
            "+789161234567", "+37580291234567",
        ]
    )
    func nationalPrefix(number: String) { #expect(!E164.isValid(number)) }

    @Test(
        "a 0 that belongs to the number or the country code is accepted",
        arguments: [
            "+390612345678", "+2250701234567", "+35020012345", "+201001234567", "+4930123456",
            "+15005550006", "+78121234567",
        ]
    )
    func significantZero(number: String) { #expect(E164.isValid(number)) }

    @Test(
        "a message names the position or the length, and does not quote the number",
        arguments: [
            ("", "position 1"), ("\u{202a}+12025550111", "position 1"), ("+", "has 0"),
            ("+1202\u{200b}5550111", "position 6"), ("+12025550111\u{301}", "position 13"),
            ("+0012025550111", "position 2"), ("+4402025550111", "position 4"),
            ("+120255501111", "have 10 digits"), ("+4420255501111", "to 10 digits"),
            ("+9198555011111", "to 10 digits"), ("+335550111", "have 9 digits"),
            ("+5255555501011", "have 10 digits"), ("+352150015550", "position 5"),
        ]
    )
    func message(number: String, part: String) throws {
        let message = try #require(E164.formProblem(in: number) ?? E164.planProblem(in: number))
        #expect(message.contains(part) && !message.contains("555"))
    }

    @Test(
        "the spellings of a phone are accepted, and have one canonical form",
        arguments: [
            ["+525555550101", "+5215555550101"], ["+541123456789", "+5491123456789"],
            ["+5511981234567", "+551181234567"], ["+24174123456", "+241074123456"],
            ["+3780549886377", "+378886377", "+390549886377"],
        ]
    )
    func spellings(numbers: [String]) {
        for number in numbers {
            #expect(E164.isValid(number) && E164.planProblem(in: number) == nil)
            #expect(E164.canonical(number) == numbers[0])
        }
    }
}
