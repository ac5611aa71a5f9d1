import Pseudorandom
import CLI
import Chaos
import Client
import FoundationEssentials
import Glibc
import Harness
import Reactor
import Relays

/// The nodes of a run: their supervision, fault pages and disks.
final class ChaosNodes {
    /// A slot of the cluster, with whichever node is in it.
    final class Node {
        let number: Int
        let faults: FaultPage
        private let cluster: RelayedCluster
        var process: SupervisedProcess? { cluster.process(of: number) }
        /// How many want it to be down.
        var downs = 0
        /// Faults under way of which it may end.
        var endingFaults = 0
        /// Until then, in nanoseconds of the run, its end may come of a fault that is over.
        var mayEndUntil: UInt64 = 0
        /// Failures that the library had given to its processes when this one began.
        var failuresBefore: Int64 = 0
        var startsAgainAt: UInt64?
        /// Its removal has been requested, so it may exit with status 0.
        var isLeaving = false
        var hasLeft: Bool { isLeaving && process?.isRunning == false && process?.status == 0 }
        init(_ number: Int, _ faults: FaultPage, _ cluster: RelayedCluster) {
            self.cluster = cluster
            self.number = number
            self.faults = faults
        }
    }

    let cluster: RelayedCluster
    private(set) var nodes: [Node] = []
    /// The node with a small file system of its own, and where that is.
    private(set) var smallDisk: (node: Int, path: String)?
    /// The library that stands between a node and the C library.
    private var preload: String?
    private(set) var unexpectedEnds: [String] = []
    /// When each node was started, by its number in the cluster.
    private(set) var starts: [Int: [UInt64]] = [:]
    private let loop: PollLoop

    init(_ loop: PollLoop, _ cluster: RelayedCluster) throws(CommandFailure) {
        self.loop = loop
        self.cluster = cluster
        for number in 1...cluster.count {
            nodes.append(Node(number, try FaultPage("\(directory)/faults-\(number)"), cluster))
        }
    }

    deinit { tearDown() }

    var count: Int { nodes.count }
    func node(_ number: Int) -> Node { nodes[number - 1] }
    private var directory: String { cluster.directory }

    /// A node's data directory, relative to the cluster's.
    private func data(of number: Int) -> String {
        smallDisk?.node == number ? "disk-\(number)/data" : cluster.file.nodes[number - 1].data
    }

    // MARK: Preparation

    /// Compiles the library for faults within a node.
    ///
    /// - Returns: why there is none.
    func compile(_ source: String?) throws(CommandFailure) -> String? {
        guard let source else { return "no source is given (--faults-source)" }
        let library = "\(directory)/faults.so"
        for compiler in ["cc", "clang", "gcc"] {
            let words = [compiler, "-shared", "-fPIC", "-O2", "-o", library, source]
            // A name that is in no directory of PATH shows as a failure to start, or as 127.
            guard let process = try? SupervisedProcess(words, output: "\(directory)/compiler.log")
            else {
                continue
            }
            if process.wait() == 0 {
                preload = library
                return nil
            }
        }
        return "it cannot be compiled (cc or clang is needed)"
    }

    /// Gives a node a small file system of its own.
    ///
    /// - Returns: why it has none.
    func mount(_ number: Int, megabytes: Int) throws(CommandFailure) -> String? {
        let path = "\(directory)/disk-\(number)"
        try makeDirectory(path)
        let result = unsafe Glibc.mount(
            "verdict-chaos",
            path,
            "tmpfs",
            0,
            "size=\(megabytes)m,mode=0700"
        )
        guard result == 0 else {
            return SystemError("mount a small file system", code: errno).description
        }
        smallDisk = (number, path)
        return nil
    }

    func writeConfigurations(adding sections: [String]) throws(CommandFailure) {
        let settings = """
              journal: { segment_mib: 1, reserve_mib: 0 },
              // So often that a node is killed in the middle of one now and then.
              state: { checkpoint_mib: 1, checkpoint_attempts: 100 },
              flows: {
                chaos: { kind: "code", digits: 6, tries: 3, grace: \(AttemptScript.grace) },
                \(ProofProbe.flow): { kind: "code", proof: true },
              },
            \(sections.joined(separator: "\n"))
            """
        try cluster.configure(settings: settings) { $0.data = data(of: $0.node) }
    }

    // MARK: Processes

    func start(_ node: Node) throws(CommandFailure) {
        guard !(node.process?.isRunning ?? false) else { return }
        node.faults.forgetProcess()
        node.failuresBefore = node.faults[.faultsDone]
        node.startsAgainAt = nil
        let environment = preload.map {
            ["LD_PRELOAD=\($0)", "VERDICT_FAULTS=\(node.faults.path)"]
        }
        starts[cluster.number(in: node.number), default: []].append(loop.now)
        try cluster.start(node.number, environment: environment ?? [])
    }

    func kill(_ node: Node) {
        node.process?.end()
        node.faults.forgetProcess()
    }

    /// Notices ends that nobody asked for, and starts again what should run.
    func supervise() throws(CommandFailure) {
        let now = loop.now
        for node in nodes {
            guard node.downs == 0, let process = node.process, !process.isRunning else { continue }
            if node.hasLeft { continue }
            if let again = node.startsAgainAt {
                if again <= now { try start(node) }
                continue
            }
            // A failure that it was given in time may be carried out late.
            let wasGivenFailure = node.faults[.faultsDone] > node.failuresBefore
            if node.endingFaults == 0, now > node.mayEndUntil, !wasGivenFailure {
                unexpectedEnds.append(
                    "node \(cluster.number(in: node.number)) ended at \(now / 1_000_000) ms with status "
                        + "\(process.status ?? 0): \(cluster.lastLines(of: node.number))"
                )
            }
            // As whoever looks after processes would, after a moment.
            node.startsAgainAt = now + 500_000_000
            if unexpectedEnds.count > 50 {
                throw CommandFailure(.no, "nodes keep exiting: \(unexpectedEnds[0])")
            }
        }
    }

    // MARK: Disks

    /// Takes all room that a node's own file system has left.
    func fillDisk() {
        guard let smallDisk else { return }
        let path = smallDisk.path + "/filler"
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        var offset: off_t = 0
        // By ever smaller pieces, until nothing fits any more.
        var piece: off_t = 16 << 20
        while piece >= 4096 {
            if posix_fallocate(descriptor, offset, piece) == 0 {
                offset += piece
            } else {
                piece /= 2
            }
        }
    }

    func emptyDisk() {
        guard let smallDisk else { return }
        unsafe _ = unlink(smallDisk.path + "/filler")
    }

    /// What was written last cannot be told from an unfinished write, once it is damaged: it stays as it is.
    private static let spared = 256 * 1024

    /// Flips a bit of a node's log, data files or index files.
    ///
    /// - Returns: where, for people; `nil` if there is too little to damage.
    func corrupt(_ number: Int, _ random: inout RandomStream) throws(CommandFailure) -> String? {
        let directory = "\(directory)/\(data(of: number))"
        let names: [String]
        do {
            names = try FileManager.default.contentsOfDirectory(atPath: directory).sorted()
        } catch {
            throw CommandFailure(.no, "\(directory) cannot be listed: \(error)")
        }
        var places: [(path: String, bytes: Range<Int>)] = []
        for name in names
        where name.hasPrefix("log-") && name.hasSuffix(".seg") || name.hasSuffix(".run") {
            let path = "\(directory)/\(name)"
            // The newest segments are made ahead, and empty to their ends.
            guard let bytes = FileManager.default.contents(atPath: path),
                let last = bytes.lastIndex(where: { $0 != 0 })
            else { continue }
            let ends = name.hasSuffix(".run") ? last : last - ChaosNodes.spared
            if ends > 4096 { places.append((path, 4096..<ends)) }
        }
        let indexFiles = names.filter { $0.hasPrefix("INDEX-") }.map { name in
            let path = "\(directory)/\(name)"
            return (path: path, bytes: 0..<(FileManager.default.contents(atPath: path)?.count ?? 0))
        }.filter { !$0.bytes.isEmpty }
        // They are so few that an even choice among all files would rarely hit one.
        if !indexFiles.isEmpty, random.chance(percent: 50) { places = indexFiles }
        guard !places.isEmpty else { return nil }
        let file = random.pick(places)
        let place = file.bytes.lowerBound + random.below(file.bytes.count)
        let descriptor = unsafe open(file.path, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw .system("\(file.path) cannot be opened")
        }
        defer { close(descriptor) }
        var byte: UInt8 = 0
        guard unsafe pread(descriptor, &byte, 1, off_t(place)) == 1 else {
            throw .system("\(file.path) cannot be read")
        }
        byte ^= UInt8(1 << random.below(8))
        guard unsafe pwrite(descriptor, &byte, 1, off_t(place)) == 1 else {
            throw .system("\(file.path) cannot be written")
        }
        return "\(file.path) at \(place)"
    }

    // MARK: The end

    /// Ends all processes and takes all that was mounted away; safe to call twice.
    func tearDown() {
        cluster.tearDown()
        if let smallDisk {
            unsafe _ = umount2(smallDisk.path, Int32(MNT_DETACH))
            self.smallDisk = nil
        }
    }
}
