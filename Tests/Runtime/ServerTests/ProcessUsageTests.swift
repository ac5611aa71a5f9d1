import NodeCore
import Server
import Testing

@Suite("the usage of the process")
struct ProcessUsageTests {
    @Test("the count for older kernels finds the open descriptors")
    func pollsDescriptors() throws {
        #expect(ProcessUsage.pollDescriptors(below: 3) == 3)
        #expect((3..<1000).contains(try #require(ProcessUsage.pollDescriptors(below: 1000))))
    }
}
