import Journal
import Reactor
import Testing

@Suite("The disk of a start")
struct PatientDiskTests {
    /// Fails a number of reads.
    private struct FailingDisk: Disk {
        var failures: Int
        func list() -> [String] { [] }
        func size(of file: String) -> Int { 3 }
        func perform(_ operation: DiskOperation) {}
        mutating func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8]
        {
            guard failures == 0 else {
                failures -= 1
                throw DiskError(operation: "read \(file)", code: 5)
            }
            return [1, 2, 3]
        }
    }

    @Test("gives back what could not be read for a moment")
    func moment() throws {
        var rested = Duration.zero
        var disk = PatientDisk(FailingDisk(failures: 4), patience: .seconds(5)) { rested += $0 }
        #expect(try disk.read("file", at: 0, count: 3) == [1, 2, 3])
        #expect(rested == .milliseconds(50 + 100 + 200 + 400))
    }

    @Test("has patience for the start as a whole, however many places are bad")
    func limit() throws {
        var rested = Duration.zero
        var disk = PatientDisk(FailingDisk(failures: 1000), patience: .seconds(5)) { rested += $0 }
        for _ in 0..<10 {
            #expect(throws: DiskError.self) { try disk.read("file", at: 0, count: 3) }
        }
        #expect(rested == .seconds(5))
    }
}
