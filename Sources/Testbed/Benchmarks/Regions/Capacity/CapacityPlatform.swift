import CallPlayback
import Client
import HTTP
import Harness
import Relays

/// Plays the calls of `PlainPlatform` and `HonestCaller` on the event loop, with short pauses and no fallback URL.
final class CapacityPlatform {
    private struct Line {
        let call: TimedCall
        let id: String
        /// For the first document and for statuses.
        let url: CallURL
    }

    /// Twilio's.
    static let timeout: UInt64 = 15_000_000_000
    /// To pick up, and to enter the code.
    private static let thinkMilliseconds = 500
    /// Ends a call that is kept on hold.
    private static let maxDocuments = 12

    private let loop: PollLoop
    private let client: HarnessClient
    private let requests: CapacityRequests

    init(_ loop: PollLoop, _ client: HarnessClient, _ requests: CapacityRequests) {
        (self.loop, self.client, self.requests) = (loop, client, requests)
    }

    func ring(_ dial: ChaosCarriers.Call, _ call: TimedCall, afterMilliseconds delay: Int) {
        let line = Line(call: call, id: dial.id, url: dial.url)
        loop.after(milliseconds: delay) { [weak self] in
            self?.post(.status(.initiated), line, to: line.url) { [weak self] _ in
                self?.post(.status(.ringing), line, to: line.url) { _ in }
            }
        }
        loop.after(milliseconds: delay + Self.thinkMilliseconds) { [weak self] in
            self?.post(.status(.answered), line, to: line.url) { _ in }
            self?.fetch(line, from: line.url, enters: false, count: 1)
        }
    }

    private func fetch(_ line: Line, from url: CallURL, enters: Bool, count: Int) {
        if enters {
            (line.call.entries, line.call.enteredAt) = (line.call.entries + 1, loop.milliseconds)
        }
        post(.document(digits: enters ? HonestCaller.code : nil), line, to: url) {
            [weak self] body in
            guard let self else { return }
            let action = Self.text(in: body, after: " action=\"", until: "\"")
            let link =
                action ?? Self.text(in: body, after: "<Redirect method=\"POST\">", until: "<")
            if link?.hasPrefix(HonestCaller.target) == true {
                line.call.passedAt = loop.milliseconds
            }
            guard let next = link.flatMap({ self.resolve($0, from: url) }),
                count < Self.maxDocuments
            else {
                return post(.status(.completed), line, to: line.url) { _ in
                    line.call.hasHungUp = true
                }
            }
            let pause = Self.text(in: body, after: "<Pause length=\"", until: "\"").flatMap {
                Int($0)
            }
            let delay = action == nil ? (pause ?? 0) * 1000 : Self.thinkMilliseconds
            loop.after(milliseconds: delay) { [weak self] in
                self?.fetch(line, from: next, enters: action != nil, count: count + 1)
            }
        }
    }

    /// `nil` for a link that leads away from the nodes.
    private func resolve(_ link: String, from url: CallURL) -> CallURL? {
        if link.hasPrefix("../") {
            return CallURL(origin: url.origin, target: "/v1/callbacks" + link.dropFirst(2))
        }
        return requests.origins.first { link.hasPrefix("\($0)/v1/") }
            .map { CallURL(origin: $0, target: String(link.dropFirst($0.count))) }
    }

    /// Completes with the response's body, which is empty after a failure.
    private func post(
        _ callback: CapacityRequests.Callback,
        _ line: Line,
        to url: CallURL,
        then: @escaping ([UInt8]) -> Void
    ) {
        func fail() {
            line.call.hasFailedCallback = true
            then([])
        }
        guard let node = requests.origins.firstIndex(of: url.origin) else { return fail() }
        let bytes = requests.callback(callback, call: line.id, target: url.target, node: node)
        client.send(bytes, to: node, patience: Self.timeout) { end, _, _ in
            guard case .answered(let response) = end, response.status < 300 else { return fail() }
            then(response.body)
        }
    }

    /// Reads a value of a TwiML document, at a fraction of the cost of parsing it.
    private static func text(in body: [UInt8], after mark: String, until end: Unicode.Scalar)
        -> String?
    {
        let mark = Array(mark.utf8)
        guard
            let start = body.indices.first(where: {
                body[$0] == mark[0] && body[$0...].starts(with: mark)
            })
        else { return nil }
        var rest = body[(start + mark.count)...].prefix { $0 != UInt8(ascii: end) }
        var value: [UInt8] = []
        while let byte = rest.popFirst() {
            value.append(byte)
            if byte == UInt8(ascii: "&"), rest.starts(with: "amp;".utf8) { rest.removeFirst(4) }
        }
        return String(decoding: value, as: UTF8.self)
    }
}
