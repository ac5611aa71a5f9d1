import Store
import Testing

@Suite("Packed ordinals")
struct PackedOrdinalsTests {
    @Test(
        "have the members of their set, on both sides of the size at which a list becomes a bitmap",
        arguments: [1, 5, 4092, 4093, 20_000]
    )
    func members(count: Int) {
        var set = OrdinalSet()
        for number in 0..<UInt64(count) {
            _ = set.insert((32_768 + number * 7919 % 32_768) | number << 63)
        }
        _ = set.insert(131_071 | 1 << 63)
        var packed = PackedOrdinals()
        for chunk in set.chunks { packed.append(chunk) }
        let all = (0..<UInt64(280_000)).map { $0 >> 1 | $0 << 63 }
        let isEqual = all.allSatisfy { packed.contains($0) == set.contains($0) }
        #expect(isEqual && all.count(where: packed.contains) == count + 1)
    }
}
