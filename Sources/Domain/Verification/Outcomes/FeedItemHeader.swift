/// The fields by which a webhook chooses feed items; they cost far less to read than a whole item.
package struct FeedItemHeader: Equatable {
    package let sequence: UInt64
    package let flow: String
    package let state: AttemptState
    package let index: EntryIndex
    package let isOutcome: Bool
}

extension FeedItem {
    package var header: FeedItemHeader {
        FeedItemHeader(
            sequence: sequence,
            flow: flow,
            state: state,
            index: index,
            isOutcome: isOutcome
        )
    }
}

extension StateMachine {
    /// The first item that is forgotten or matches, or else the end of the range, which must lie within a loaded page.
    package func firstFeedSequence(
        in range: Range<UInt64>,
        of stream: FeedStream,
        where matches: (FeedItemHeader) -> Bool
    ) -> UInt64 {
        let page = feed(stream).page(of: range.lowerBound)
        return readFeedPage(page, of: stream) { _, reader throws(CommandDecodeError) in
            var first = feed(stream).sequences(ofPage: page).lowerBound
            if let offset = feed(stream).tailOffset(of: range.lowerBound) {
                _ = try reader.slice(offset)
                first = range.lowerBound
            }
            for sequence in first..<range.upperBound {
                let entry = try FeedEntry(from: &reader)
                guard sequence >= range.lowerBound else { continue }
                guard entry.moment.time >= retention.forgetMark else { return sequence }
                guard entry.flow < flowList.count else { throw .invalid(field: "feed") }
                let header = FeedItemHeader(
                    sequence: sequence,
                    flow: flowList[entry.flow].definition.name,
                    state: entry.state,
                    index: entry.moment.index,
                    isOutcome: entry.isOutcome
                )
                if matches(header) { return sequence }
            }
            return range.upperBound
        } ?? range.lowerBound
    }
}
