package import Telemetry

/// Writes the Prometheus text exposition format, version 0.0.4.
package struct PrometheusText {
    package enum Kind: String, Sendable {
        case counter, gauge, histogram
    }

    /// How a series continues from its value in an earlier loop of this process.
    package enum Carry {
        /// Each loop counts from 0; the default for counters and histograms.
        case sum
        /// The source outlives the loop, but may go back, as the state does when it is rebuilt.
        case highest
    }

    package typealias Labels = [(String, String)]

    package static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    package private(set) var bytes: [UInt8] = []
    /// The earlier value of each cumulative series; with `recordsTotals`, the value written here.
    package private(set) var totals: MetricTotals
    private let recordsTotals: Bool
    private var family = ""
    private var carry: Carry?
    private var sampleStart = 0

    package init(continuing totals: MetricTotals, recordsTotals: Bool = false) {
        self.totals = totals
        self.recordsTotals = recordsTotals
        bytes.reserveCapacity(192 * 1024)
    }

    package mutating func gauge(
        _ name: String,
        _ help: String,
        _ value: some MetricValue,
        carry: Carry? = nil
    ) {
        begin(name, .gauge, help: help, carry: carry)
        value.write([], to: &self)
    }

    package mutating func counter(
        _ name: String,
        _ help: String,
        _ value: some MetricValue,
        carry: Carry = .sum
    ) {
        begin(name, .counter, help: help, carry: carry)
        value.write([], to: &self)
    }

    package mutating func histogram(_ name: String, _ help: String, _ value: Histogram) {
        begin(name, .histogram, help: help)
        sample([], value)
    }

    package mutating func gauge(
        _ name: String,
        _ help: String,
        by label: String,
        _ series: [(String, some MetricValue)]
    ) {
        begin(name, .gauge, help: help)
        for (key, value) in series { value.write([(label, key)], to: &self) }
    }

    package mutating func counter(
        _ name: String,
        _ help: String,
        by label: String,
        _ series: [(String, UInt64)],
        carry: Carry = .sum
    ) {
        begin(name, .counter, help: help, carry: carry)
        for (key, value) in series { sample([(label, key)], value) }
    }

    package mutating func histogram(
        _ name: String,
        _ help: String,
        by label: String,
        _ series: [(String, Histogram)]
    ) {
        begin(name, .histogram, help: help)
        for (key, value) in series { sample([(label, key)], value) }
    }

    /// Begins a family with several labels; the samples that follow belong to it.
    mutating func begin(_ name: String, _ kind: Kind, help: String, carry: Carry? = nil) {
        family = name
        self.carry = carry ?? (kind == .gauge ? nil : .sum)
        bytes.append(contentsOf: "# HELP \(name) ".utf8)
        appendEscaped(help, quotes: false)
        bytes.append(contentsOf: "\n# TYPE \(name) \(kind.rawValue)\n".utf8)
    }

    mutating func sample(_ labels: Labels, _ value: UInt64) {
        beginSample("", labels)
        endSample(value)
    }

    fileprivate mutating func sample(_ labels: Labels, _ value: Seconds) {
        beginSample("", labels)
        switch value {
        case .nanoseconds(let count): endSample(nanoseconds: count)
        case .milliseconds(let count):
            if count < 0 { bytes.append(UInt8(ascii: "-")) }
            endSample(nanoseconds: min(count.magnitude, .max / 1_000_000) * 1_000_000)
        }
    }

    private mutating func sample(_ labels: Labels, _ histogram: Histogram) {
        let buckets = (0..<Histogram.bucketCount).map {
            (Histogram.upperBound(of: $0), histogram[$0])
        }
        sample(labels, buckets: buckets, sum: histogram.sum)
    }

    /// All samples of one histogram, whose bounds and sum are given in nanoseconds.
    mutating func sample(_ labels: Labels, buckets: [(bound: UInt64?, count: UInt64)], sum: UInt64)
    {
        // Buckets are most of the page, so their common start is written once and then copied.
        beginSample("_bucket", labels, closing: false)
        bytes.append(contentsOf: (labels.isEmpty ? "{le=\"" : ",le=\"").utf8)
        let start = Array(bytes[sampleStart...])
        bytes.removeLast(start.count)
        var total: UInt64 = 0
        for (bound, count) in buckets {
            total += count
            sampleStart = bytes.count
            bytes.append(contentsOf: start)
            if let bound {
                appendSeconds(bound)
            } else {
                bytes.append(contentsOf: "+Inf".utf8)
            }
            bytes.append(contentsOf: "\"} ".utf8)
            endSample(total)
        }
        beginSample("_sum", labels)
        endSample(nanoseconds: sum)
        beginSample("_count", labels)
        endSample(total)
    }

    private mutating func endSample(_ value: UInt64) {
        let value = continued(value)
        bytes.append(contentsOf: String(value).utf8)
        bytes.append(UInt8(ascii: "\n"))
    }

    private mutating func endSample(nanoseconds: UInt64) {
        appendSeconds(continued(nanoseconds))
        bytes.append(UInt8(ascii: "\n"))
    }

    /// The value to show for the series whose name and labels were just written.
    private mutating func continued(_ value: UInt64) -> UInt64 {
        guard let carry, recordsTotals || !totals.isEmpty else { return value }
        let series = Array(bytes[sampleStart...])
        let earlier = totals[series] ?? 0
        let total = carry == .sum ? earlier &+ value : max(earlier, value)
        if recordsTotals { totals[series] = total }
        return total
    }

    private mutating func beginSample(_ suffix: String, _ labels: Labels, closing: Bool = true) {
        sampleStart = bytes.count
        bytes.append(contentsOf: family.utf8)
        bytes.append(contentsOf: suffix.utf8)
        var separator = UInt8(ascii: "{")
        for (name, value) in labels {
            bytes.append(separator)
            bytes.append(contentsOf: name.utf8)
            bytes.append(contentsOf: "=\"".utf8)
            appendEscaped(value, quotes: true)
            bytes.append(UInt8(ascii: "\""))
            separator = UInt8(ascii: ",")
        }
        guard closing else { return }
        if !labels.isEmpty { bytes.append(UInt8(ascii: "}")) }
        bytes.append(UInt8(ascii: " "))
    }

    private mutating func appendEscaped(_ text: String, quotes: Bool) {
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\\"): bytes.append(contentsOf: #"\\"#.utf8)
            case UInt8(ascii: "\n"): bytes.append(contentsOf: #"\n"#.utf8)
            case UInt8(ascii: "\"") where quotes: bytes.append(contentsOf: #"\""#.utf8)
            default: bytes.append(byte)
            }
        }
    }

    /// Seconds as an exact decimal, without the rounding that a `Double` would bring.
    private mutating func appendSeconds(_ nanoseconds: UInt64) {
        let (seconds, rest) = nanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
        bytes.append(contentsOf: String(seconds).utf8)
        guard rest > 0 else { return }
        bytes.append(UInt8(ascii: "."))
        var divisor: UInt64 = 100_000_000
        var left = rest
        while left > 0 {
            bytes.append(UInt8(ascii: "0") + UInt8(left / divisor))
            left %= divisor
            divisor /= 10
        }
    }
}

/// The value of a gauge or counter.
package protocol MetricValue {
    func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText)
}

/// A time, written in seconds.
package enum Seconds: MetricValue {
    case nanoseconds(UInt64)
    case milliseconds(Int64)

    package func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText) {
        text.sample(labels, self)
    }
}

extension UInt64: MetricValue {
    package func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText) {
        text.sample(labels, self)
    }
}

extension Int: MetricValue {
    package func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText) {
        text.sample(labels, UInt64(clamping: self))
    }
}

extension Bool: MetricValue {
    package func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText) {
        text.sample(labels, self ? 1 : 0)
    }
}

/// An unknown value has no sample, because 0 would look like a measurement.
extension Optional: MetricValue where Wrapped: MetricValue {
    package func write(_ labels: PrometheusText.Labels, to text: inout PrometheusText) {
        self?.write(labels, to: &text)
    }
}
