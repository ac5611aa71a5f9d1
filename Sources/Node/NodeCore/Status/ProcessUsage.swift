/// The resources that this process uses; a value is `nil` if the system does not report it.
package struct ProcessUsage: Sendable {
    package var cpuNanoseconds: UInt64?
    package var residentBytes: UInt64?
    package var virtualBytes: UInt64?
    package var openDescriptors: UInt64?
    package var maxDescriptors: UInt64?

    package init() {}
}
