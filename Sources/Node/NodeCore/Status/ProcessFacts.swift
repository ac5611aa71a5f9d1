package import Raft
import Replica
import Verification

/// What only the process that runs a node knows, for its status, findings and metrics.
package struct ProcessFacts {
    /// The connection to a member.
    package struct Link {
        package let peer: NodeID
        package var isUp = false
        package var bytesSent: UInt64 = 0
        package var bytesReceived: UInt64 = 0
        package var queuedBytes = 0
        /// Why TLS has failed in the last try to connect.
        package var tlsFailure: String?

        package init(to peer: NodeID) { self.peer = peer }
    }

    package struct HTTPCounters {
        package var accepted: UInt64 = 0
        package var refused: UInt64 = 0
        package var bytesReceived: UInt64 = 0
        package var bytesSent: UInt64 = 0
        package var handshakeFailures: UInt64 = 0

        package init() {}
    }

    /// Of the certificate that expires first among those of one use.
    package struct CertificateTerm {
        /// `http`, `peer`, `ca`, or a service's setting such as `webhooks.bank.ca`.
        let use: String
        /// In seconds since the Unix epoch.
        let end: UInt64
        let lifetimeSeconds: UInt64

        package init(use: String, end: UInt64, lifetimeSeconds: UInt64) {
            self.use = use
            self.end = end
            self.lifetimeSeconds = lifetimeSeconds
        }
    }

    /// Each as "FACT; REMEDY".
    package var runningOut: [String] = []
    package var refusedReload: String?
    package var settingsAwaitingRestart: [String] = []
    package var certificateTerms: [CertificateTerm] = []
    package var links: [Link] = []
    package var http = HTTPCounters()
    /// Peers that were refused because of their data directory.
    package var refusedPeers: UInt64 = 0
    package var peerHandshakeFailures: UInt64 = 0
    /// Of the data directory's file system; `nil` if the system does not tell.
    package var freeDiskBytes: Int?
    /// Since the Unix epoch.
    package var startMilliseconds: UInt64 = 0
    package var uptimeSeconds: UInt64 = 0

    package init() {}
}

extension [ProcessFacts.CertificateTerm] {
    /// The node's own certificates, without those of its services.
    var ownCertificates: [NodeDetails.Certificate] {
        compactMap { term in
            NodeDetails.Certificate.Use(rawValue: term.use).map {
                NodeDetails.Certificate(use: $0, expiresAt: WallTime(milliseconds: term.end * 1000))
            }
        }
    }
}
