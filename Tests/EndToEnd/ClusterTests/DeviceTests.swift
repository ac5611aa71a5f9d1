@testable import TestSupport
import HTTP
import Journal
import Reactor
import Testing

extension ClusterTests {
    @Suite("corruption on the device, beneath an intact page cache")
    struct Device {
        @Test("verdict inspect and the scrub find it, and the node repairs it")
        func found() throws {
            try unlessNotHere {
                try withCluster(starts: false) { cluster in
                    let directory = cluster.dataDirectory(of: 2)
                    let device = try SmallFileSystem(at: directory, mebibytes: 24, isOnDevice: true)
                    cluster.fileSystems[2] = device
                    try cluster.edit(cluster.configuration(of: 2)) {
                        $0.replacingFirst("segment_mib: 1", with: "segment_mib: 1, reserve_mib: 4")
                    }
                    try cluster.configure(state: "checkpoint_attempts: 100")
                    for node in cluster.numbers { try cluster.start(node) }
                    try cluster.awaitReady()
                    _ = try cluster.open("harmed", at: 1)
                    try cluster.cancel("harmed")
                    for number in 1...100 { _ = try cluster.open("va_\(number)", at: 1) }
                    try cluster.awaitLog("checkpoint written", at: 2)
                    // A scrub round begins with each start, and a restart leaves the page cache as it is.
                    cluster.kill(2)

                    #expect(try cluster.command("inspect", directory).status == 0)
                    try #require(try device.flipOnDevice(after: "harmed") >= 2)
                    let report = try cluster.command("inspect", directory)
                    #expect(report.status == 1, "\(report.output)")
                    try device.flipOnDevice(after: "harmed")
                    #expect(try cluster.command("inspect", directory).status == 0)

                    try device.flipOnDevice(after: "harmed")
                    try cluster.start(2)
                    try cluster.awaitLog("a corrupt record was repaired from another node", at: 2)
                    try eventually("the scrub finds the corrupt log") {
                        let page = try cluster.scrape(2)
                        return page.value("verdict_scrub_damages_total", ["files": "log"]) ?? 0 > 0
                    }
                    #expect(try cluster.attempt("harmed", at: 2).state == "cancelled")
                }
            }
        }

        @Test("a scrub's reads see it wherever they begin and end, and other reads use the cache")
        func largeFile() throws {
            try unlessNotHere {
                try withCluster(nodes: 1, starts: false) { cluster in
                    let directory = cluster.dataDirectory(of: 1)
                    let device = try SmallFileSystem(at: directory, mebibytes: 24, isOnDevice: true)
                    cluster.fileSystems[1] = device
                    let page = Array("harmed".utf8) + [UInt8](repeating: 0, count: 4090)
                    let content = Array(repeatElement(page, count: 1280).joined())
                    var disk = try FileDisk(directory: directory)
                    // One large write makes the kernel cache the file in large groups of pages.
                    try disk.perform(.create(file: "a", size: 0))
                    try disk.perform(.write(file: "a", offset: 0, bytes: content))
                    try disk.perform(.sync(file: "a"))
                    try #require(try device.flipOnDevice(after: "harmed") == 1280)

                    func flips(bypassingCache: Bool) throws -> Int {
                        var bytes: [UInt8] = []
                        while bytes.count < content.count {
                            var read = DiskRead(
                                number: 0,
                                file: "a",
                                offset: bytes.count,
                                count: 250_001
                            )
                            read.bypassesCache = bypassingCache
                            bytes += try disk.read(read)
                        }
                        return stride(from: 14, to: bytes.count, by: 4096).count { bytes[$0] != 0 }
                    }
                    #expect(try flips(bypassingCache: false) < 1280)
                    #expect(try flips(bypassingCache: true) == 1280)
                }
            }
        }
    }
}
