import Client
import Glibc

/// The page that a node's `faults` library reads, shared with it.
@safe final class FaultPage {
    enum Place: Int {
        case clockOffset, syncMode, syncDelay, writeMode, syncsUnderWay, syncsDone, writesTorn
        case faultsDone
    }

    let path: String
    private let page: UnsafeMutablePointer<Int64>

    init(_ path: String) throws(CommandFailure) {
        self.path = path
        let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0, ftruncate(descriptor, 4096) == 0 else {
            throw .system("\(path): cannot be created")
        }
        defer { close(descriptor) }
        let memory = unsafe mmap(nil, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0)
        guard let memory = unsafe memory, unsafe memory != MAP_FAILED else {
            throw .system("\(path): cannot be mapped")
        }
        unsafe page = memory.bindMemory(to: Int64.self, capacity: 512)
    }

    deinit { unsafe _ = munmap(page, 4096) }

    subscript(_ place: Place) -> Int64 {
        get { unsafe page[place.rawValue] }
        set { unsafe page[place.rawValue] = newValue }
    }

    /// A process that was killed told of a sync that has no end.
    func forgetProcess() {
        self[.syncsUnderWay] = 0
        self[.writesTorn] = 0
    }
}
