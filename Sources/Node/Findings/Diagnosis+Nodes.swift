/// The findings about one node.
extension Diagnosis {
    /// A callback that is queued for less time only waits for an election.
    private static let longQueueSeconds: UInt64 = 5

    private struct NodeFindings {
        let node: Int
        var all: [Finding] = []

        /// `text` follows the node's name.
        mutating func add(
            _ code: FindingCode,
            _ severity: Finding.Severity,
            _ text: String,
            remedy: String,
            command: String? = nil,
            subject: String? = nil
        ) {
            let text = "node \(node)\(text)"
            all.append(
                Finding(
                    code,
                    severity,
                    text,
                    remedy: remedy,
                    command: command,
                    node: node,
                    subject: subject
                )
            )
        }
    }

    /// What a node tells its peers.
    package static func findings(of local: LocalFacts) -> [Finding] {
        var found = NodeFindings(node: local.node)
        if let (text, remedy, command) = local.bootstrapWait {
            found.all.append(
                Finding(.notFounded, .critical, text, remedy: remedy, command: command)
            )
        }
        for warning in local.runningOut {
            let (text, remedy) = split(warning)
            found.add(.runningOut, .warning, ": \(text)", remedy: remedy)
        }
        if let reason = local.refusedReload {
            let remedy = "correct what its log names before you restart it"
            found.add(
                .reloadRefused,
                .warning,
                " refused its last reload (\(reason))",
                remedy: remedy
            )
        }
        if !local.settingsAwaitingRestart.isEmpty {
            found.add(
                .restartNeeded,
                .warning,
                " runs with old settings for "
                    + local.settingsAwaitingRestart.joined(separator: ", "),
                remedy: "restart it once the others can do without it",
                command: "verdict status --can-stop \(local.node)"
            )
        }
        if local.isDrained {
            let remedy = "remove that setting if it should lead again"
            found.add(
                .avoidsLeading,
                .note,
                " avoids leading: placement.lead is false",
                remedy: remedy
            )
        }
        if local.mayMove {
            found.add(
                .mayMoveOn,
                .warning,
                " has journal.may_move, so it would not notice a return to old files",
                remedy: "remove the setting, and reload"
            )
        }
        if let snapshot = local.snapshot {
            let remedy = "stop no other node"
            found.add(
                .snapshotDownload,
                .note,
                " downloads a snapshot: \(snapshot)",
                remedy: remedy
            )
        }
        if local.clockCorrectionMilliseconds != 0 {
            let amount = local.clockCorrectionMilliseconds.magnitude
            let side = local.clockCorrectionMilliseconds > 0 ? "behind" : "ahead of"
            found.add(
                .clockSkew,
                .warning,
                ": its clock is \(amount / 1000).\(amount % 1000 / 100) s \(side) the majority",
                remedy: "check its time service",
                command: "timedatectl"
            )
        }
        if local.missingEntries > 0 {
            found.add(
                .logIncomplete,
                .warning,
                " lacks \(count(local.missingEntries, "entry", "entries")) of the log, and is fetching from its peers",
                remedy: "start any stopped nodes"
            )
        }
        if local.lacksChecker {
            found.add(
                .checkerUnreachable,
                .warning,
                " cannot reach a checker that another node reaches",
                remedy: "check its egress (proxy, firewall, DNS)"
            )
        }
        for refused in local.refusedSignatures {
            // Any scanner sends unsigned requests.
            found.add(
                .signaturesRefused,
                refused.reason == "missing_header" ? .note : .warning,
                " refused \(count(refused.count, "signature")) of \(refused.provider) (\(refused.reason)), the last at \(refused.lastAt)",
                remedy: "check providers.\(refused.provider) and public",
                subject: "\(refused.provider) \(refused.reason)"
            )
        }
        return symptoms(of: local) + found.all
    }

    /// For a node that no other one reaches.
    ///
    /// A peer cannot tell whether that node is down or cut off. `verdict status` can, because it also asks the node itself.
    private static func silence(of node: ClusterFacts.Node, in cluster: ClusterFacts) -> [Finding] {
        let region = node.region.map { " in \($0)" } ?? ""
        let text: String
        var remedy: String
        var command: String?
        if cluster.observer == nil {
            text = " cannot be reached\(region)" + (node.http.map { " at \($0)" } ?? "")
            remedy = "check its host and the network, and start it"
            command =
                node.isLocal
                ? cluster.localSetup?.command(starting: node.number)
                : "sudo systemctl start verdict"
        } else {
            let address = node.peerAddress.map { " \($0)" } ?? ""
            text = "\(region) is down or cut off: its peer address\(address) cannot be reached"
            remedy = "check its host and the network"
            command = "verdict status"
        }
        let cause = cluster.tlsCause { $1 == node.number }
        // A node that fails in TLS is running already.
        if cause != nil { (remedy, command) = (tlsRemedy, nil) }
        var found = NodeFindings(node: node.number, all: [])
        found.add(
            .nodeUnreachable,
            .warning,
            text + (node.hasExpiredCertificate ? ", and its certificate has expired" : "")
                + (cause ?? ""),
            remedy: "stop no other node, \(remedy)",
            command: command
        )
        return found.all
    }

    static func findings(of node: ClusterFacts.Node, in cluster: ClusterFacts) -> [Finding] {
        var found = NodeFindings(node: node.number, all: release(of: node, in: cluster))
        found.all += condition(of: node, isOutdated: !found.all.isEmpty)
        // An excluded node refuses all others, but its own finding says why.
        let refuser = cluster.nodes.first { $0.number == node.refusal?.by }
        let isEcho = refuser?.condition == "excluded" && node.condition != "excluded"
        if let refusal = node.refusal, !isEcho {
            found.add(
                .nodeRefused,
                .warning,
                (refusal.by.map { ", refused by node \($0)" } ?? "") + ": \(refusal.reason)",
                remedy: "see \"A node is excluded\" in docs/operate/troubleshoot-nodes.md"
            )
        } else if !cluster.isHeard(node), cluster.nodes.contains(where: \.isReachable) {
            found.all += silence(of: node, in: cluster)
        }
        if cluster.leader != nil, node.condition == "healthy", node.isCaughtUp == false {
            let text = " is behind, and is not ready until it has caught up"
            found.add(.nodeBehind, .warning, text, remedy: "stop no other node")
        }
        if let intake = node.intake, intake.callbacks > 0 {
            found.add(
                .callbacksQueued,
                intake.oldestSeconds < longQueueSeconds ? .note : .warning,
                " holds \(count(intake.callbacks, "callback")) in its intake, the oldest for \(intake.oldestSeconds) s",
                remedy: "keep its disk until it reaches a majority"
            )
        }
        if !node.differingSettings.isEmpty {
            found.add(
                .configurationDiffers,
                .warning,
                ": its configuration differs from other nodes' in "
                    + node.differingSettings.joined(separator: ", "),
                // Copying "automatic" to a node that waits would found a cluster.
                remedy: node.differingSettings.contains("bootstrap")
                    ? "give every node bootstrap: \"manual\", make the files agree, and reload"
                    : "make the files agree, and reload",
                command: cluster.observer == nil ? nil : "verdict status"
            )
        }
        if node.isVoter, node.reasonsNotToLead.contains("stopping") {
            let remedy = "stop no other node"
            found.add(.avoidsLeading, .note, " avoids leading: it is stopping", remedy: remedy)
        }
        return found.all + disk(of: node)
    }

    private static func release(of node: ClusterFacts.Node, in cluster: ClusterFacts) -> [Finding] {
        guard node.isReachable, let release = node.release, release.level < cluster.level else {
            return []
        }
        var found = NodeFindings(node: node.number)
        found.add(
            .nodeOutdated,
            .warning,
            " runs \(release.version), which lacks the cluster's level \(cluster.level), so it cannot catch up",
            remedy: "install the other nodes' release on its host, and restart it"
        )
        return found.all
    }

    static func condition(of node: ClusterFacts.Node, isOutdated: Bool = false) -> [Finding] {
        guard node.isReachable, let condition = node.condition else { return [] }
        let remedy: String
        var command: String?
        switch condition {
        case "healthy", "unknown": return []
        case "forming" where node.isVoter: remedy = "start the other nodes of its new cluster"
        case "forming":
            remedy = "add it to the cluster"
            command = "verdict member add --node \(node.number)"
        case "excluded": remedy = "put its data directory back, or readmit it"
        case "repairing" where isOutdated:
            remedy = "upgrade it, and stop no other node, since it does not vote"
        case "repairing": remedy = "wait, and stop no other node, since it does not vote"
        case "quarantined":
            remedy = "its state has diverged, so rebuild it"
            command = "verdict rebuild \(node.number)"
        default: remedy = "wait, and start any stopped nodes, so that it can repair itself"
        }
        var found = NodeFindings(node: node.number)
        found.add(.nodeUnhealthy, .warning, " is \(condition)", remedy: remedy, command: command)
        return found.all
    }

    private static func disk(of node: ClusterFacts.Node) -> [Finding] {
        var found = NodeFindings(node: node.number)
        if node.disk == "stalled" {
            let remedy = "it resumes by itself, but look for the cause"
            let command = "sudo dmesg"
            found.add(
                .diskStalled,
                .warning,
                " has a stalled disk",
                remedy: remedy,
                command: command
            )
        }
        if node.disk == "reserve" || node.disk == "full" {
            found.add(.diskFull, .warning, " is out of disk space", remedy: "free some")
        }
        if let time = node.slowSyncMilliseconds {
            found.add(
                .diskSlow,
                .warning,
                " has a slow disk: a sync takes \(time) ms",
                remedy: "check whether its volume is throttled",
                command: "iostat -x 1"
            )
        }
        return found.all
    }
}
