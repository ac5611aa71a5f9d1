import Configuration
import HTTP
import Journal
import Raft
import Replica
import Telemetry

/// The routes under `/v1/backups`, by which a client copies this node while it runs.
struct BackupRoutes {
    /// The requests that wait for a chunk from the disk.
    private var reads = WaitList<Void>()
    private let cluster: String
    private let digestKeyMark: UInt64
    private let host: Host

    init(_ configuration: NodeConfiguration, _ secrets: Secrets, _ host: Host) {
        (cluster, digestKeyMark, self.host) = (configuration.cluster, secrets.digestKeyMark, host)
    }

    /// - Returns: `nil` if the request waits.
    mutating func serve(
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at now: Instant
    ) throws(Problem) -> Response? {
        let (route, context) = (exchange.route, exchange.context)
        func id() throws(Problem) -> UInt64 {
            guard let id = BackupBody.id(route.name) else { throw .unknownBackup }
            return id
        }
        let reading: BackupReading
        switch route.kind {
        case .beginBackup: return try begin(request, &replica, at: now)
        case .showBackup: return .json(try body(of: id(), &replica, at: now))
        case .endBackup:
            guard replica.endBackup(try id()) else { throw .unknownBackup }
            host.log.info("backup", "backup finished", ["backup": .text(route.name)])
            return Response(status: 204)
        case .backupFile:
            let offset = try BackupQuery.number("offset", request.query) ?? 0
            reading = replica.readBackup(
                try id(),
                file: route.file,
                offset: offset,
                context: context,
                at: now
            )
        case .backupLog:
            guard let from = try BackupQuery.number("from", request.query) else {
                throw .invalid(field: "from", "must be the index of an entry")
            }
            reading = replica.readBackupLog(try id(), from: from, context: context, at: now)
        default: fatalError("invariant broken: \(route.kind) is not about backups")
        }
        switch reading {
        case .begun:
            reads.add(exchange, ())
            return nil
        case .known(let bytes): return Self.chunk(bytes)
        case .unknownBackup: throw .unknownBackup
        case .notInIt: throw .notInBackup
        }
    }

    mutating func chunkRead(_ chunk: BackupPiece, describe: (any Error) -> String)
        -> [Administration.Action]
    {
        guard let exchange = reads.take(chunk.context)?.exchange else { return [] }
        switch chunk.result {
        case .success(let bytes): return [.respond(exchange, Self.chunk(bytes))]
        case .failure(let error):
            host.log.error(
                "backup",
                "cannot read a backup chunk; run the backup again, or on another node",
                ["error": .text(describe(error))]
            )
            return [.refuse(exchange, .noBackupNow("a file cannot be read on this node"))]
        }
    }

    mutating func abandon(_ context: UInt64) { reads.take(context) }

    private func begin(_ request: Request, _ replica: inout ReplicaNode, at now: Instant)
        throws(Problem) -> Response
    {
        let allowsGap = try BackupQuery.allowsGap(request.query)
        let id = host.random(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        switch replica.beginBackup(id, allowsGap: allowsGap, at: now) {
        case nil: break
        case .tooMany: throw .overloaded(retryAfter: 5)
        case .notServing: throw .quarantined(isRebuilding: replica.isRebuilding)
        case .nothingThere: throw .noBackupNow("nothing was committed yet")
        case .logIncomplete: throw Self.logIncomplete
        }
        host.log.info("backup", "backup started", ["backup": .text(BackupBody.name(id))])
        return .json(try body(of: id, &replica, at: now), status: 201)
    }

    private func body(of id: UInt64, _ replica: inout ReplicaNode, at now: Instant)
        throws(Problem) -> [UInt8]
    {
        guard let view = replica.backup(id, at: now) else { throw .unknownBackup }
        if view == .logIncomplete { throw Self.logIncomplete }
        return BackupBody.bytes(
            id,
            node: replica.configuration.raft.node.number,
            cluster: cluster,
            directory: replica.directoryIdentity?.directory.description,
            digestKeyMark: digestKeyMark,
            isCurrent: replica.canCommit && replica.lag(at: now) != .behind,
            view
        )
    }

    private static let logIncomplete = Problem.noBackupNow(
        """
        this node's log has a gap, which it is fetching from peers; retry later, or use \
        log=partial to copy the entries after the gap
        """
    )

    private static func chunk(_ bytes: [UInt8]) -> Response {
        Response(status: 200, contentType: BackupBody.octets, body: bytes)
    }
}
