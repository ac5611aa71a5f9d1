/// The flows that a client, a platform's secret or a webhook is limited to.
package struct FlowFilter: Hashable, Sendable {
    package static let all = FlowFilter(nil)

    /// `nil` if there is no limit.
    package let names: Set<String>?

    package init(_ names: Set<String>?) { self.names = names }

    package var isLimited: Bool { names != nil }

    package func allows(_ flow: String) -> Bool { names?.contains(flow) ?? true }

    package func union(_ other: FlowFilter) -> FlowFilter {
        FlowFilter(names.flatMap { other.names?.union($0) })
    }
}

extension FeedStream {
    /// The most items that one request examines for a client that is limited to flows.
    package static let scanLimit = 10_000
}
