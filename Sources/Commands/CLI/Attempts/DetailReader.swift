import Client
import Glibc
import HTTP

/// Reads the details of many decided attempts from one node, and moves to the next node when that one fails.
final class DetailReader {
    /// Attempts whose requests are on their way; more could fill both ends' buffers.
    private static let window = 32
    private static let rounds = 5
    /// Nodes without a majority refuse at once, so the rounds alone would end an export in a moment.
    private static let patience = Duration.seconds(120)

    private let client: ClusterClient
    private var pipeline: RequestPipeline?

    init(_ client: ClusterClient) { self.client = client }

    func rows(of items: [FeedPage.Item]) throws(CommandFailure) -> [ExportRows] {
        var rows: [ExportRows] = []
        var failures = 0
        var firstFailure: ContinuousClock.Instant?
        while rows.count < items.count {
            do throws(CommandFailure) {
                try read(items[rows.count...], into: &rows)
            } catch {
                failures += 1
                let since = firstFailure ?? .now
                firstFailure = since
                guard error.status == .unreachable else { throw error }
                if failures >= Self.rounds * client.nodes.count {
                    guard .now < since + Self.patience, client.hasRunningNode else { throw error }
                    sleep(1)
                }
                pipeline = nil
                client.moveToNextNode()
            }
        }
        return rows
    }

    private func read(_ items: ArraySlice<FeedPage.Item>, into rows: inout [ExportRows])
        throws(CommandFailure)
    {
        let pipeline =
            pipeline ?? RequestPipeline(client, to: client.currentNode, patience: .seconds(1))
        self.pipeline = pipeline
        var unsent = items
        for item in items {
            while unsent.startIndex - rows.count < Self.window, let next = unsent.popFirst() {
                // The first read makes the node current, so that the others need no round trip to the leader.
                try pipeline.send(
                    .timeline(next.attempt, isLocal: unsent.startIndex > items.startIndex + 1)
                )
                try pipeline.send(.attempt(next.attempt, isLocal: true))
            }
            let timeline: Timeline? = try body(of: pipeline.next())
            let attempt: Attempt? = try body(of: pipeline.next())
            // A forgotten ID may name a newer attempt by now.
            guard let timeline, let attempt, attempt.counts != nil,
                attempt.outcome?.index == item.index
            else {
                rows.append(ExportRows(item: item, details: nil))
                continue
            }
            rows.append(ExportRows(item: item, details: (attempt, timeline.entries)))
        }
    }

    /// `nil` for an attempt that was forgotten since its feed item was read.
    private func body<Body: Decodable>(of response: Response) throws(CommandFailure) -> Body? {
        guard response.status < 500 else {
            throw CommandFailure(.unreachable, response.problemText)
        }
        guard response.status != 404, response.status != 410 else { return nil }
        guard let body: Body = JSON.decodeExactly(try Reply<Body>(response).bytes()) else {
            throw .unparsable
        }
        return body
    }
}
