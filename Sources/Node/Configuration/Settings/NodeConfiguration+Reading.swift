import HTTP
import Providers
import Raft
import Verification

extension NodeConfiguration {
    package init(reading file: ConfigurationFile) throws(ConfigurationError) {
        let document = try ConfigurationDocument(file, isSecret: false)
        let fields = FieldReader(document, document.root, at: .root)
        try NodeConfiguration.refuseOtherFiles(fields)

        source = file.path
        cluster = fields.string("cluster", problem: nameProblem)
        node = NodeID(UInt32(fields.integer("node", NodeConfiguration.nodeNumbers)))
        region = fields.string("region", problem: nameProblem)
        dataDirectory = file.resolve(fields.string("data", problem: pathProblem))
        secretsFile = file.resolve(fields.string("secrets", problem: pathProblem))

        isBootstrapManual = fields.choice(
            "bootstrap",
            ["manual": true, "automatic": false],
            default: true
        )

        let placement = fields.object("placement")
        movesLeader = placement.flag("move_leader", default: true)
        leaderStableFor = .seconds(placement.integer("stable_seconds", 1...86_400, default: 10))
        prefersToLead = placement.flag("lead", default: true)
        placement.close()

        let http = fields.listening("http")
        let peerListen = fields.listening("peer")
        if let http, http == peerListen { fields.report("peer", "must differ from http, \(http)") }
        tls = TLSSettings(reading: fields, http: http, peer: peerListen)
        let scheme = tls.http == nil ? "http" : "https"
        publicOrigins = fields.publicOrigins(isRequired: prefersToLead)
        var takingNoCalls: [NodeID] = []
        peers = NodeConfiguration.readPeers(fields, node: node, region: region, &takingNoCalls)
        // Where platforms call this node at its HTTP address, they call the others at theirs.
        if let own = peers.first(where: { [node] in $0.node == node }),
            publicOrigins.contains(where: { $0.text == "\(scheme)://\(own.http)" })
        {
            for at in peers.indices where peers[at].publicOrigin == nil {
                if takingNoCalls.contains(peers[at].node) { continue }
                peers[at].publicOrigin = PublicOrigin("\(scheme)://\(peers[at].http)")
            }
        }

        let prefixes = fields.strings("allowed_targets") { text in
            TargetAllowList.Prefix(text) == nil
                ? "must be a URL such as https://bank.example/ivr/, without a query" : nil
        }
        allowedTargets = TargetAllowList(prefixes.compactMap { .init($0.text) })
        let guessLimits = GuessLimitReader(subjects: fields.object("subjects"))
        guessLimit = guessLimits.shared
        let checkerSection = fields.object("checkers")
        checkers = CheckerSettings.read(checkerSection)
        flows = FlowSettings.read(
            fields.object("flows"),
            allowing: allowedTargets,
            guessLimits: guessLimits,
            // A tie-breaker has the same flows as the others, but needs no checker.
            checkers: prefersToLead || fields.has("checkers") ? checkerSection.names : nil
        )
        guessLimits.requireSharedCeiling(for: flows)
        if !flows.contains(where: { $0.name == FlowSettings.unnamed }) {
            hasOnlyNamedFlows = !flows.isEmpty
            flows.append(FlowSettings(name: FlowSettings.unnamed, kind: .code))
            flows.sort { $0.name < $1.name }
        }

        webhooks = WebhookSettings.read(fields.object("webhooks"))
        dialing = fields.optionalObject("dialing").map(DialSettings.init)
        timers = Timers(reading: fields.object("timers"))
        limits = Limits(reading: fields.object("limits"))
        log = Log(reading: fields.object("log"))
        state = State(reading: fields.object("state"))
        let journal = fields.object("journal")
        journalSegmentBytes = journal.integer("segment_mib", 1...1024, default: 64) * 1024 * 1024
        journalReserveBytes =
            journal.integer("reserve_mib", 0...1_048_576, default: 64) * 1024 * 1024
        dataMayMove = journal.flag("may_move", default: false)
        journal.close()
        let digest = fields.object("digest")
        let seconds = digest.integer("check_seconds", 0...86_400, default: 10)
        digestInterval = seconds == 0 ? nil : .seconds(seconds)
        digest.close()
        fields.close()

        var pemFiles: [String] = []
        for (path, names, text) in document.strings where !document.hasFinding(at: path) {
            // A prompt may well say "${amount}".
            guard names.first != "flows" || names.dropFirst(2).first == "targets" else { continue }
            if Placeholder.isIn(text) { document.report(path, SecretText.unexpanded) }
            if let kind = names.last?.split(separator: "_").last,
                ["ca", "certificate", "key"].contains(kind)
            {
                pemFiles.append(file.resolve(text))
            }
        }
        try document.finish()
        self.pemFiles = pemFiles
        warnings = document.warnings
        guard let http, let peerListen else {
            fatalError("an address is missing but was not reported")
        }
        self.http = http
        self.peerListen = peerListen
        guard case .object(let members) = document.root else { return }
        for member in members { settings[member.name] = member.value.canonical }
        // A reload applies `placement.lead`.
        settings["placement"] = "\(movesLeader) \(leaderStableFor)"
        // Only the next start reads `journal.may_move`.
        settings["journal"] = "\(journalSegmentBytes) \(journalReserveBytes)"
        // The canonical form ignores order, which is a preference among carriers.
        if let dialing { settings["dialing"]? += "\(dialing.carriers.map(\.name))" }
    }

    static let nodeNumbers = 1...65_535

    /// Reads the list of all nodes: this one must be in it, and no two may share a number or an
    /// address.
    private static func readPeers(
        _ fields: FieldReader,
        node: NodeID,
        region: String,
        _ takingNoCalls: inout [NodeID]
    ) -> [Peer] {
        let document = fields.document
        let items = fields.list("peers", isRequired: true)
        var peers: [Peer] = []
        var numbers: [NodeID: FieldPath] = [:]
        var addresses: [SocketAddress: FieldPath] = [:]
        for item in items {
            let reader = FieldReader(document, item.node, at: item.path)
            let number = NodeID(UInt32(reader.integer("node", nodeNumbers)))
            let peerRegion = reader.string("region", problem: nameProblem)
            let address = reader.address("peer")
            let http = reader.address("http")
            let takesCalls = !reader.isFalse("public")
            if !takesCalls { takingNoCalls.append(number) }
            let origin = takesCalls ? reader.publicOrigin(isRequired: false) : nil
            reader.close()

            if reader.has("node") {
                let place = item.path.appending("node")
                if let first = numbers[number] {
                    document.report(
                        place,
                        "must differ between nodes: \(number.number) is \(first) too, "
                            + "line \(document.line(of: first))"
                    )
                }
                numbers[number] = numbers[number] ?? place
            }
            for (name, address) in [("peer", address), ("http", http)] {
                guard let address else { continue }
                let place = item.path.appending(name)
                if let first = addresses[address] {
                    document.report(
                        place,
                        "must differ between nodes and between peer and http: \(address) is "
                            + "\(first) too, line \(document.line(of: first))"
                    )
                }
                addresses[address] = addresses[address] ?? place
            }
            if number == node, reader.has("region"), fields.has("region"), peerRegion != region {
                document.report(
                    item.path.appending("region"),
                    "must match this node's region \"\(region)\", "
                        + "is \"\(peerRegion)\""
                )
            }
            if let address, let http {
                var peer = Peer(node: number, region: peerRegion, address: address, http: http)
                peer.publicOrigin = origin
                peers.append(peer)
            }
        }
        if fields.has("peers"), fields.has("node"), numbers[node] == nil {
            fields.report("peers", "must list every node, including this node (\(node.number))")
        }
        if items.count > maxNodes {
            fields.report("peers", "must be 1…\(maxNodes) nodes, are \(items.count)")
        }
        return peers.sorted { $0.node < $1.node }
    }

    /// More voters only make a majority slower.
    package static let maxNodes = 15
    package static let maxPublicOrigins = 8

    /// One message in place of a finding for every field of the secrets file or the cluster file.
    private static func refuseOtherFiles(_ fields: FieldReader) throws(ConfigurationError) {
        guard !fields.has("node"), fields.has("digest_key") || fields.has("nodes") else { return }
        let kind = fields.has("nodes") ? "the command line's cluster file" : "a secrets file"
        let problem =
            "is \(kind); name a node's configuration instead, such as verdict.json5, "
            + "whose secrets are then read too"
        throw ConfigurationError([.init(file: fields.document.file.path, problem: problem)])
    }
}

extension NodeConfiguration.Timers {
    fileprivate init(reading fields: FieldReader) {
        self.init()
        func milliseconds(_ name: String, _ range: ClosedRange<Int>, _ other: Duration) -> Duration
        {
            let parts = other.components
            let other = Int(parts.seconds) * 1000 + Int(parts.attoseconds / 1_000_000_000_000_000)
            return .milliseconds(fields.integer(name, range, default: other))
        }
        heartbeat = milliseconds("heartbeat_ms", 5...10_000, heartbeat)
        electionTimeout = milliseconds("election_timeout_ms", 20...60_000, electionTimeout)
        commitInference = fields.flag("commit_inference", default: commitInference)
        requestHold = milliseconds("request_hold_ms", 0...10_000, requestHold)
        httpHead = milliseconds("http_head_ms", 100...120_000, httpHead)
        httpBody = milliseconds("http_body_ms", 100...120_000, httpBody)
        httpIdle = milliseconds("http_idle_ms", 100...3_600_000, httpIdle)
        drain = milliseconds("drain_ms", 0...300_000, drain)
        shutdown = milliseconds("shutdown_ms", 0...60_000, shutdown)
        diskStall = .seconds(
            fields.integer(
                "disk_stall_seconds",
                1...600,
                default: Int(diskStall.components.seconds)
            )
        )
        isHeartbeatFixed = fields.has("heartbeat_ms")
        isElectionTimeoutFixed = fields.has("election_timeout_ms")
        leastElectionTimeout = milliseconds(
            "election_timeout_min_ms",
            50...60_000,
            leastElectionTimeout
        )
        mostElectionTimeout = milliseconds(
            "election_timeout_max_ms",
            50...60_000,
            mostElectionTimeout
        )
        if mostElectionTimeout < leastElectionTimeout {
            fields.report(
                fields.has("election_timeout_max_ms")
                    ? "election_timeout_max_ms" : "election_timeout_min_ms",
                "election_timeout_max_ms must be at least election_timeout_min_ms, "
                    + "is \(mostElectionTimeout) with a minimum of \(leastElectionTimeout)"
            )
        }
        // One lost heartbeat must not cost an election.
        if electionTimeout < heartbeat * 2 {
            fields.report(
                fields.has("election_timeout_ms") ? "election_timeout_ms" : "heartbeat_ms",
                "election_timeout_ms must be at least twice heartbeat_ms, "
                    + "is \(electionTimeout) with a heartbeat of \(heartbeat)"
            )
        }
        fields.close()
    }
}

extension NodeConfiguration.Limits {
    fileprivate init(reading fields: FieldReader) {
        self.init()
        connections = fields.integer("connections", 1...1_000_000, default: connections)
        headBytes = fields.integer("head_bytes", 1024...1_048_576, default: headBytes)
        bodyBytes = fields.integer("body_bytes", 1024...1_048_576, default: bodyBytes)
        pendingRequests = fields.integer(
            "pending_requests",
            1...1_000_000,
            default: pendingRequests
        )
        waitingRequests = fields.integer("waiting_requests", 1...500_000, default: waitingRequests)
        let mebibyte = 1024 * 1024
        intakeBytes =
            mebibyte * fields.integer("intake_mib", 1...4096, default: intakeBytes / mebibyte)
        intakeAge = .seconds(
            fields.integer(
                "intake_age_seconds",
                1...30 * 24 * 3600,
                default: Int(intakeAge.components.seconds)
            )
        )
        fields.close()
    }
}

extension NodeConfiguration.State {
    fileprivate init(reading fields: FieldReader) {
        self.init()
        let day = 24 * 60 * 60
        let kept = fields.integer("retention_days", 1...36_500, default: 400)
        let forgotten = fields.integer("forget_after_days", 0...36_500, default: 0)
        // Where neither is given, a cluster that was restored keeps the settings that came with its state.
        if fields.has("retention_days") || fields.has("forget_after_days") {
            retention = RetentionSettings(
                retentionSeconds: UInt64(kept * day),
                forgetAfterSeconds: forgotten == 0 ? nil : UInt64(forgotten * day)
            )
        }
        if forgotten != 0, forgotten < kept {
            fields.report(
                "forget_after_days",
                "must be 0 (never) or no less than retention_days, is \(forgotten) with \(kept)"
            )
        }
        let logDays = fields.integer("log_days", 1...36_500, default: kept)
        if fields.has("log_days") { logSeconds = UInt64(logDays * day) }
        checkpointBytes = fields.integer("checkpoint_mib", 1...16_384, default: 64) * 1024 * 1024
        checkpointAttempts = fields.integer(
            "checkpoint_attempts",
            100...100_000_000,
            default: checkpointAttempts
        )
        openBytes = fields.integer("open_mib", 1...1_048_576, default: 1024) * 1024 * 1024
        cacheBytes = fields.integer("cache_mib", 0...1_048_576, default: 128) * 1024 * 1024
        indexAfterRecords = fields.integer(
            "index_after_records",
            100...100_000_000,
            default: indexAfterRecords
        )
        fields.close()
    }
}

extension NodeConfiguration.Log {
    fileprivate init(reading fields: FieldReader) {
        self.init()
        format = fields.choice("format", ["logfmt": .logfmt, "json": .json], default: format)
        level = fields.choice(
            "level",
            ["debug": .debug, "info": .info, "warning": .warning, "error": .error],
            default: level
        )
        hasRequests = fields.flag("requests", default: hasRequests)
        fields.close()
    }
}

extension FieldReader {
    private static let originForm =
        "an origin such as https://node.example, without a trailing slash"

    fileprivate func publicOrigin(isRequired: Bool) -> PublicOrigin? {
        let text = string("public", default: isRequired ? nil : "") {
            PublicOrigin($0) == nil ? "must be \(FieldReader.originForm)" : nil
        }
        return PublicOrigin(text)
    }
    /// One origin, or a short list: a forged request costs an HMAC for each.
    fileprivate func publicOrigins(isRequired: Bool) -> [PublicOrigin] {
        guard let count = count(of: "public") else {
            return publicOrigin(isRequired: isRequired).map { [$0] } ?? []
        }
        let most = NodeConfiguration.maxPublicOrigins
        if !(1...most).contains(count) {
            report("public", "must be a list of 1…\(most), has \(count)")
        }
        return strings("public") {
            PublicOrigin($0) == nil ? "must be \(FieldReader.originForm)" : nil
        }.compactMap { PublicOrigin($0.text) }
    }
    fileprivate func address(_ name: String) -> SocketAddress? {
        parsed(name, as: "an address such as 10.0.0.1:9101") { text in
            SocketAddress(text).flatMap { $0.port == 0 ? nil : $0 }
        }
    }
    /// An address to listen at: it must be one of this machine, so names are not looked up.
    fileprivate func listening(_ name: String) -> SocketAddress? {
        parsed(name, as: "an IP address and port such as 127.0.0.1:8101") { text in
            SocketAddress(text).flatMap { $0.isNumeric ? $0 : nil }
        }
    }
}

func nameProblem(_ text: String) -> String? {
    text.utf8.count <= 64 && Token.isValid(text.utf8)
        ? nil : "must be 1–64 characters of A-Z a-z 0-9 . _ : -"
}

func pathProblem(_ text: String) -> String? {
    text.isEmpty || text.utf8.contains(0) ? "must be a path" : nil
}
