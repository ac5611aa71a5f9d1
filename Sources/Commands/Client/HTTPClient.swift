package import Configuration
package import HTTP
package import Reactor
package import TLS

/// One HTTP/1.1 exchange at a time, each on a connection of its own; for commands, not for load.
package enum HTTPClient {
    /// Why there is no reply.
    package struct Failure: Error, CustomStringConvertible {
        package var description: String
        package var isTimeout = false
        /// The host is silent or cannot be reached, as opposed to refusing or closing the connection.
        var isSilence = false
    }

    /// More than any reply to a command has.
    static let maxReplyBytes = 64 * 1024 * 1024

    /// Sends one request; `trust` verifies an `https` origin, and nil trusts the system's authorities.
    ///
    /// Whenever the response is overdue, `keepsWaiting` may grant it another `timeout`.
    package static func send(
        _ request: Request,
        to origin: WebOrigin,
        trust: TLSContext?,
        within timeout: Duration,
        keepsWaiting: () -> Bool = { false }
    ) throws(Failure) -> Response {
        var request = request
        request.keepsAlive = false
        do {
            let connection = try connect(to: origin, trust: trust, within: timeout)
            connection.send(request.bytes(host: authority(of: origin)))
            var parser = ResponseParser(limits: limits)
            return try response(&parser, isHead: request.method == .head) {
                try receive(from: connection, keepsWaiting: keepsWaiting)
            }
        } catch let error as BlockingConnection.Failure {
            throw Failure(
                description: "\(error)",
                isTimeout: error.isTimeout,
                isSilence: error.isTimeout || !error.hasReachedHost
            )
        } catch {
            throw Failure(description: "\(error)")
        }
    }

    private static func receive(from connection: BlockingConnection, keepsWaiting: () -> Bool)
        throws -> [UInt8]
    {
        while true {
            do { return try connection.receive() } catch {
                guard error.isTimeout, keepsWaiting() else { throw error }
                connection.restartTimeout()
            }
        }
    }

    static func connect(to origin: WebOrigin, trust: TLSContext?, within timeout: Duration) throws
        -> BlockingConnection
    {
        let tls = origin.isSecure ? try trust ?? .client(trusting: nil) : nil
        return try BlockingConnection(to: origin.address, tls: tls, timeout: timeout)
    }

    static func response(
        _ parser: inout ResponseParser,
        isHead: Bool = false,
        receive: () throws -> [UInt8]
    ) throws -> Response {
        // It may have arrived with the one before.
        if case .response(let reply, _) = parser.next(headOnly: isHead) { return reply }
        while true {
            let chunk = try receive()
            if !chunk.isEmpty { parser.feed(chunk) }
            switch chunk.isEmpty ? parser.finish() : parser.next(headOnly: isHead) {
            case .response(let reply, _): return reply
            case .failed(let error): throw Failure(description: error.reason)
            case .needsMore where chunk.isEmpty:
                throw Failure(
                    description:
                        "the connection closed without an answer; an HTTPS port does that to http://"
                )
            case .needsMore: continue
            }
        }
    }

    static var limits: MessageLimits {
        var limits = MessageLimits()
        limits.bodyBytes = maxReplyBytes
        // A response to Asterisk has its recordings' words and its amounts in up to 22 KB of headers.
        limits.headerBytes = 32 * 1024
        return limits
    }

    package static func authority(of origin: WebOrigin) -> String {
        String(origin.description.trimmingPrefix(origin.isSecure ? "https://" : "http://"))
    }
}

extension WebOrigin {
    package var address: HostPort { HostPort(host: host, port: port ?? (isSecure ? 443 : 80)) }
}

extension Request {
    package func bytes(host: String) -> [UInt8] {
        var bytes: [UInt8] = []
        RequestSerializer.append(self, host: host, into: &bytes)
        return bytes
    }
}
