import Glibc
import Reactor

/// Gives what root writes into a data directory to the user who will run the node.
struct DestinationOwner {
    private let path: String
    /// The directories that do not exist yet, innermost first.
    private var missing: [String] = []
    private var status = stat()

    /// Make it before the directory: the owner is that of the nearest one that exists.
    init(of path: String) {
        self.path = path
        var parts = path.split(separator: "/")
        while true {
            let nearest = (path.hasPrefix("/") ? "/" : "./") + parts.joined(separator: "/")
            guard unsafe stat(nearest, &status) != 0, parts.popLast() != nil else { return }
            missing.append(nearest)
        }
    }

    func take(_ files: [String]) throws(SystemError) {
        guard geteuid() == 0, status.st_uid != 0 else { return }
        for file in files.map({ "\(path)/\($0)" }) + missing {
            guard unsafe lchown(file, status.st_uid, status.st_gid) == 0 else {
                throw SystemError("change the owner of \(file)", code: errno)
            }
        }
    }
}
