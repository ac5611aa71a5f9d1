package import Client
import Glibc
package import HTTP
import Providers

/// Carries the requests of a call to the nodes of a cluster file, and never to another host.
package final class CallTransport {
    package struct Options: Sendable {
        /// Sends each request again at another node, and compares the responses.
        let retries: Bool
        /// Sends each request to another region than the one before.
        let alternates: Bool
        /// Longer than a node holds a request.
        var timeout = Duration.seconds(15)
        /// How often all nodes are asked while some respond with a server error.
        var rounds = 3
        /// For a real caller: goes on after a round without any response, and past a node that lacks the secret.
        var isPersistent = false
        /// As Twilio by default: a failed request goes once to its fallback URL, and nowhere else.
        package var onlyFallsBack = false

        package init(retries: Bool = false, alternates: Bool = false) {
            (self.retries, self.alternates) = (retries, alternates)
        }
    }

    package struct Delivery {
        var node: ClusterFile.Node
        var request: PlatformRequest
        package var response: Response
        /// Another node has failed to serve the request.
        var hasMoved: Bool

        var isSuccess: Bool { (200..<300).contains(response.status) }
        var disposition: String? { response.headers.first("verdict-disposition") }
        var pending: String? { response.headers.first("verdict-pending") }
        var isHold: Bool { pending == "hold" }
        var amounts: String? { response.headers.first(AmountsHeader.name.lowercased()) }
        var isAtFallbackURL: Bool { request.url.target.hasSuffix("fallback=1") }

        /// The words of the document's recordings, by URL.
        var recordings: [String: String] {
            var words: [String: String] = [:]
            for field in response.headers.fields
            where field.name.lowercased() == "verdict-recording" {
                let parts = field.value.split(separator: " ", maxSplits: 1)
                guard parts.count == 2,
                    let text = try? Form(Array("text=\(parts[1])".utf8)).firstText("text")
                else { continue }
                words[String(parts[0])] = text
            }
            return words
        }
    }

    /// Builds a request for a node; `failed` is the URL of a try that has failed.
    package typealias Builder = (_ node: ClusterFile.Node, _ failed: CallURL?) -> PlatformRequest?

    package let file: ClusterFile
    package let note: (CallNote) -> Void
    private let options: Options
    private var current: ClusterFile.Node
    /// Nodes whose last request failed; they are asked last.
    private var failing: Set<Int> = []

    package init(
        _ file: ClusterFile,
        options: Options = Options(),
        note: @escaping (CallNote) -> Void
    ) {
        self.file = file
        self.options = options
        self.note = note
        current = file.nodes[0]
    }

    /// Sends the next request to the node with this public origin, unless the options choose the node.
    func prefer(origin: String) {
        guard !options.alternates, let node = file.nodes.first(where: { $0.public == origin })
        else { return }
        current = node
    }

    /// Sends a request with the options' faults; a refusal is returned without a note or a retry.
    ///
    /// The node at `fallbackOrigin` is asked second. The result is `nil` if `build` has no request.
    package func send(
        _ text: String,
        from who: String,
        fallbackOrigin: String? = nil,
        _ build: Builder
    )
        throws(CommandFailure) -> Delivery?
    {
        guard let first = try deliver(from: who, at: current, then: fallbackOrigin, build) else {
            return nil
        }
        current = first.node
        guard first.isSuccess else { return first }
        if options.alternates { current = other(than: first.node) }
        let label = first.isAtFallbackURL ? "\(text) (fallback URL)" : text
        note(line(.request, who, label, first.node, first.disposition ?? first.pending))
        guard options.retries,
            let second = try deliver(from: who, at: other(than: first.node), build)
        else { return first }
        // Polls and holds are not recorded, and a fallback URL's document leads to its own node.
        let isRecorded = first.disposition != nil || first.request.http.method == .put
        let isCompared = isRecorded && !second.isHold && !first.hasMoved && !second.hasMoved
        guard second.isSuccess, !isCompared || second.response.body == first.response.body else {
            throw CommandFailure(
                .no,
                "\(text): the retry at node \(second.node.node) got another response than node "
                    + "\(first.node.node) gave (status \(second.response.status))"
            )
        }
        let result = [second.disposition ?? second.pending, isCompared ? "same bytes" : nil]
            .compactMap { $0 }.joined(separator: ", ")
        note(line(.retry, who, text, second.node, result.isEmpty ? nil : result))
        return first
    }

    /// Reads from the JSON API, without faults.
    package func get<Body>(_ endpoint: Endpoint<Body>) throws(CommandFailure) -> Reply<Body> {
        let request = PlatformRequest(try endpoint.request(file.tokens))
        let delivery = try deliver(from: CallNote.backend, at: current) { _, _ in request }
        return Reply(delivery?.response ?? Response(status: 500))
    }

    private func other(than node: ClusterFile.Node) -> ClusterFile.Node {
        let others = file.nodes.filter { $0.node != node.node && !failing.contains($0.node) }
        return others.first { $0.region != node.region } ?? others.first ?? node
    }

    private func order(from start: ClusterFile.Node, then fallbackOrigin: String?)
        -> [ClusterFile.Node]
    {
        guard !options.onlyFallsBack else {
            return [start] + file.nodes.filter { $0.public == fallbackOrigin }.prefix(1)
        }
        let others = file.nodes.filter { $0.node != start.node }
        let nodes =
            [start] + others.filter { $0.public == fallbackOrigin }
            + others.filter { $0.public != fallbackOrigin }
        return nodes.filter { !failing.contains($0.node) }
            + nodes.filter { failing.contains($0.node) }
    }

    /// Asks one node after another until one serves the request.
    private func deliver(
        from who: String,
        at start: ClusterFile.Node,
        then fallbackOrigin: String? = nil,
        _ build: Builder
    ) throws(CommandFailure) -> Delivery? {
        var failed: CallURL?
        var failures: [String] = []
        for round in 0..<options.rounds {
            if round > 0 { sleep(1) }
            var hasResponse = false
            failures = []
            let order = order(from: start, then: fallbackOrigin)
            for node in order {
                guard let request = build(node, failed) else { return nil }
                let reason: String
                do throws(HTTPClient.Failure) {
                    let response = try file.exchange(
                        request.http,
                        with: node,
                        within: options.timeout
                    )
                    let asksAnother =
                        options.isPersistent && [403, 404].contains(response.status)
                        && node.node != order.last?.node
                    // 408 only says that the request arrived too slowly, and its keys may report fraud.
                    if response.status < 500, response.status != 408, !asksAnother {
                        failing.remove(node.node)
                        return Delivery(
                            node: node,
                            request: request,
                            response: response,
                            hasMoved: failed != nil
                        )
                    }
                    hasResponse = true
                    reason = response.problemText
                } catch {
                    reason = error.description
                }
                failing.insert(node.node)
                failed = failed ?? request.url
                failures.append("node \(node.node) at \(node.http): \(reason)")
                note(line(.failure, who, nil, node, reason))
            }
            guard hasResponse || options.isPersistent, !options.onlyFallsBack else { break }
        }
        throw CommandFailure(.unreachable, failures.joined(separator: "\n         "))
    }

    private func line(
        _ kind: CallNote.Kind,
        _ who: String,
        _ text: String?,
        _ node: ClusterFile.Node,
        _ result: String?
    ) -> CallNote {
        CallNote(
            kind: kind,
            who: who,
            text: text,
            node: node.node,
            region: node.region,
            result: result
        )
    }
}
