import HTTP

/// Times and durations as people type them in options.
package enum TimeText {
    static let help = """
        TIME is a date or a time, such as 2027-01-31, '2027-01-31 04:00', yesterday or today. It is in UTC
        unless it has an offset, as in RFC 3339. A duration such as 30m, 24h, 7d or 1w counts back from now.
        """

    private static let day: UInt64 = 86_400_000
    private static let units: [Character: Int] = [
        "s": 1, "m": 60, "h": 3600, "d": 86_400, "w": 604_800,
    ]

    /// The seconds of a number with a unit, such as `10m`.
    package static func seconds(_ text: String) -> Int? {
        guard let unit = text.last.flatMap({ units[$0] }), let count = UInt32(text.dropLast())
        else { return nil }
        return unit * Int(count)
    }

    /// Like `now`, in milliseconds since 1970.
    package static func time(_ text: String, now: UInt64) -> UInt64? {
        let midnight = now - now % day
        let words = ["now": now, "today": midnight, "yesterday": midnight - min(midnight, day)]
        if let time = words[text.lowercased()] { return time }
        if let seconds = seconds(text) { return now - min(now, UInt64(seconds) * 1000) }
        let start = text.replacing(" ", with: "T")
        return ["", "Z", ":00Z", "T00:00:00Z"].compactMap { RFC3339.parse(start + $0) }.first
    }
}
