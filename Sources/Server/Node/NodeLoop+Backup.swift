import API
import Configuration
import Digest
import HTTP
import Journal
import Raft
import Reactor
import Replica

/// Copies that are taken of this node while it runs: what is copied stays until they are done.
extension NodeLoop {
    func beginBackup(_ request: Request, _ exchange: Exchange) throws(Problem) {
        let allowsGap = try BackupQuery.allowsGap(request.query)
        let id = SecureRandom.bytes(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        switch replica.beginBackup(id, allowsGap: allowsGap, at: now) {
        case nil: break
        case .tooMany: throw .overloaded(retryAfter: 5)
        case .notServing: throw .quarantined(isRebuilding: replica.isRebuilding)
        case .nothingThere: throw .noBackupNow("nothing was committed yet")
        case .logIncomplete: throw logIncomplete()
        }
        log.info("backup", "backup started", ["backup": .text(BackupBody.name(id))])
        needsTurn = true
        var response = Response.json(try backupBody(id))
        response.status = 201
        frontEnd.respond(exchange, response)
    }

    func showBackup(_ name: String, _ exchange: Exchange) throws(Problem) {
        frontEnd.respond(exchange, .json(try backupBody(try backupID(name))))
    }

    func endBackup(_ name: String, _ exchange: Exchange) throws(Problem) {
        guard replica.endBackup(try backupID(name)) else { throw .unknownBackup }
        log.info("backup", "backup finished", ["backup": .text(name)])
        frontEnd.respond(exchange, Response(status: 204))
    }

    func readBackup(
        _ name: String,
        file: String,
        _ request: Request,
        _ exchange: Exchange
    ) throws(Problem) {
        let offset = try BackupQuery.number("offset", request.query) ?? 0
        let reading = replica.readBackup(
            try backupID(name),
            file: file,
            offset: offset,
            context: exchange.context,
            at: now
        )
        try wait(for: reading, exchange)
    }

    func readBackupLog(
        _ name: String,
        _ request: Request,
        _ exchange: Exchange
    ) throws(Problem) {
        guard let from = try BackupQuery.number("from", request.query) else {
            throw .invalid(field: "from", "must be the index of an entry")
        }
        let reading = replica.readBackupLog(
            try backupID(name),
            from: from,
            context: exchange.context,
            at: now
        )
        try wait(for: reading, exchange)
    }

    private func wait(
        for reading: BackupReading,
        _ exchange: Exchange
    ) throws(Problem) {
        switch reading {
        case .begun:
            admin.add(exchange, .readingBackup)
            needsTurn = true
        case .known(let bytes): frontEnd.respond(exchange, octets(bytes))
        case .unknownBackup: throw .unknownBackup
        case .notInIt: throw .notInBackup
        }
    }

    func backupPieceIsRead(_ piece: BackupPiece) {
        guard let exchange = admin.take(piece.context)?.exchange else { return }
        do {
            frontEnd.respond(exchange, octets(try piece.result.get()))
        } catch {
            log.error(
                "backup",
                "cannot read a backup chunk; run the backup again, or on another node",
                ["error": .text(describe(error))]
            )
            frontEnd.refuse(exchange, Problem.noBackupNow("a file cannot be read on this node"))
        }
    }

    private func backupID(_ name: String) throws(Problem) -> UInt64 {
        guard let id = BackupBody.id(name) else { throw .unknownBackup }
        return id
    }

    private func logIncomplete() -> Problem {
        .noBackupNow(
            """
            this node's log has a gap, which it is fetching from peers; retry later, or use \
            log=partial to copy the entries after the gap
            """
        )
    }

    private func backupBody(_ id: UInt64) throws(Problem) -> [UInt8] {
        guard let view = replica.backup(id, at: now) else { throw .unknownBackup }
        if view == .logIncomplete { throw logIncomplete() }
        return BackupBody.bytes(
            id,
            node: configuration.node.number,
            cluster: configuration.cluster,
            directory: replica.directoryIdentity?.directory.description,
            digestKeyMark: secrets.digestKeyMark,
            view
        )
    }

    private func octets(_ bytes: [UInt8]) -> Response {
        Response(status: 200, contentType: BackupBody.octets, body: bytes)
    }
}
