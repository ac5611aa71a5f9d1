/// How many digits follow a country code; `Tests/interop numbers` compares this with libphonenumber.
enum NumberLengths {
    /// Country codes, by their shortest number and their longest fixed or mobile one.
    private static let countries: KeyValuePairs<ClosedRange<Int>, [Int]> = [
        4...5: [290],
        4...7: [683, 690],
        4...8: [598],
        4...10: [98],
        4...11: [352],
        4...13: [43],
        5...5: [247, 500, 682],
        5...7: [676, 677, 678, 688],
        5...8: [386, 686, 852],
        5...9: [27, 31, 971],
        5...10: [64, 82, 358, 685],
        5...13: [49],
        6...6: [298, 299, 672, 681, 687],
        6...7: [597],
        6...8: [689],
        6...9: [40, 46, 61, 252, 355, 359, 375, 376, 421, 508, 595],
        6...10: [53, 63, 95, 880],
        6...12: [39, 381],
        7...7: [238, 239, 246, 248, 269, 291, 297, 501, 592, 673, 674, 679, 680, 691, 692, 960],
        7...8: [230, 241, 267, 372, 503, 507, 599, 670, 675, 961, 965, 968, 974, 975],
        7...9: [48, 220, 231, 245, 254, 263, 265, 354, 385, 423, 886, 967, 972],
        7...10: [44, 84, 90, 243, 353],
        7...11: [86],
        7...12: [62, 882],
        8...8: [
            45, 47, 65, 216, 222, 223, 226, 227, 228, 232, 235, 236, 253, 257, 266, 268, 350, 356,
            357, 370, 371, 373, 374, 378, 382, 389, 502, 504, 505, 506, 509, 591, 800, 808, 853,
            973,
            993,
        ],
        8...9: [
            32, 36, 51, 66, 213, 224, 233, 237, 250, 258, 264, 377, 387, 593, 855, 962, 963, 970,
        ],
        8...10: [20, 57, 60, 91, 850, 856, 964, 976, 977],
        8...11: [55],
        8...12: [92, 383, 883],
        9...9: [
            33, 34, 41, 56, 93, 94, 211, 212, 218, 221, 240, 242, 244, 249, 251, 255, 256, 260, 261,
            262, 351, 380, 420, 590, 594, 596, 966, 979, 992, 994, 995, 996, 998,
        ],
        9...10: [81, 881],
        9...12: [870],
        10...10: [1, 7, 30, 52, 54, 58, 225, 229, 234],
        11...11: [888],
        12...12: [878],
    ]

    /// Prefixes with another maximum than their country, mostly of toll-free numbers; none begins with another.
    private static let maxima: KeyValuePairs<Int, [Int]> = [
        6: [2471, 2475, 2478, 2479],
        9: [2689, 3828, 5918, 9688, 9748, 24106, 24107, 68180, 68980, 85280, 241011],
        10: [
            318, 393, 923, 2548, 2678, 2786, 3759, 3808, 4699, 4880, 5069, 9608, 9668, 9701, 23080,
            26386, 37280, 38090, 46900, 46939, 46944, 50680, 65800, 66180, 66190, 99680, 507800,
            855180, 855190, 960900,
        ],
        11: [
            319, 548, 561, 571, 651, 657, 3758, 4915, 4916, 4917, 5021, 5038, 5039, 5931, 8250,
            56600, 88670, 97718, 504800, 595980, 852900, 977166,
        ],
        12: [308, 611, 3587, 9718, 9721, 86108, 86218, 234700, 234800],
        13: [631, 641, 908, 91180, 91186],
    ]

    private static let lengthsByCode = Dictionary(
        uniqueKeysWithValues: countries.flatMap { lengths, codes in codes.map { ($0, lengths) } }
    )
    private static let maximaByCode = Dictionary(
        grouping: maxima.flatMap { length, prefixes in
            prefixes.map { (prefix: "+\($0)", length: length) }
        },
        by: { E164.split($0.prefix).code }
    )

    /// The spellings of one phone that differ in length.
    private static let exact = ["+521": 11, "+549": 11, "+3780": 10, "+3788": 6, "+3789": 6]

    /// Returns `nil` for an unknown country code, which may have been assigned since.
    static func allowed(for number: String, code: Int) -> ClosedRange<Int>? {
        guard let lengths = lengthsByCode[code] else { return nil }
        if let length = exact[String(number.prefix(4))] ?? exact[String(number.prefix(5))] {
            return length...length
        }
        let maximum = maximaByCode[code]?.first { number.hasPrefix($0.prefix) }?.length
        return lengths.lowerBound...(maximum ?? lengths.upperBound)
    }
}
