package import CLI
package import Client
import FoundationEssentials
import Glibc

extension LocalCluster {
    /// Has a `verdict` binary write the cluster's files, on free ports.
    ///
    /// The binary may be of another release than the testbed. An older release refuses a setting that it does not
    /// know, and a newer one may require one, so only the binary itself knows which files it accepts.
    ///
    /// - Returns: the base port.
    package func create(with binary: String, nodes: Int) throws(CommandFailure) -> Int {
        let base = try RelayedCluster.freeBasePort(nodes: nodes)
        try makeDirectory(directory)
        let log = "\(directory)/init.log"
        let options = ["--dir", directory, "--nodes", "\(nodes)", "--base-port", "\(base)"]
        let process = try SupervisedProcess([binary, "local", "init"] + options, output: log)
        let deadline = ContinuousClock.now + .seconds(30)
        while process.isRunning, .now < deadline { usleep(10_000) }
        if process.status == 0 { return base }
        let ending = process.status.map { "exited with status \($0)" } ?? "did not end in 30 s"
        let output = String(
            decoding: FileManager.default.contents(atPath: log) ?? Data(),
            as: UTF8.self
        )
        throw CommandFailure(
            .no,
            "\(binary) local init \(ending), so no node was started: "
                + output.split(separator: "\n").suffix(3).joined(separator: " | ")
        )
    }
}
