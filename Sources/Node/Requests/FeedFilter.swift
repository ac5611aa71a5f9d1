package import Verification

/// The values that a reader wants feed items to have, in the terms by which a summary groups them.
package struct FeedFilter: Hashable, Sendable {
    package static let dimensions: [Summary.Dimension] = [
        .flow, .state, .cause, .carrier, .country, .region,
    ]

    /// An empty value asks for the items that have none.
    package var values: [Summary.Dimension: String] = [:]

    package init() {}

    func allows(_ item: FeedItem) -> Bool {
        values.allSatisfy { item.value(of: $0.key) ?? "" == $0.value }
    }
}

extension FeedItem {
    fileprivate func value(of dimension: Summary.Dimension) -> String? {
        switch dimension {
        case .flow: flow
        case .state: state.name
        case .cause: cause?.name
        case .carrier: carrier
        case .country: country
        case .region: region
        case .hour, .day: nil
        }
    }
}
