import CLinux
import Glibc

/// Who may use a file: its owner, group, mode and access control list.
struct FileAccess {
    private static let listAttribute = "system.posix_acl_access"
    /// The kernel's limit for an extended attribute.
    private static let maxListBytes = 65_536

    let owner: uid_t
    private let group: gid_t
    private var mode: mode_t
    private let list: [UInt8]

    /// `nil` unless the path itself is a regular file.
    init?(of path: String) {
        var status = stat()
        guard unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            return nil
        }
        owner = status.st_uid
        group = status.st_gid
        mode = status.st_mode & 0o777
        var bytes = [UInt8](repeating: 0, count: Self.maxListBytes)
        let count = unsafe lgetxattr(path, Self.listAttribute, &bytes, Self.maxListBytes)
        list = Array(bytes.prefix(max(0, count)))
    }

    /// Like `chmod g-w,o=`, which a node demands of its secrets.
    mutating func makePrivate() { mode &= 0o750 }

    /// Returns whether it succeeded; only root can give a file to another user.
    func apply(to descriptor: Int32) -> Bool {
        // A hardened service may not call `fchown` at all, so it is left out where it would change nothing.
        var status = stat()
        let isOwned =
            unsafe fstat(descriptor, &status) == 0 && status.st_uid == owner
            && status.st_gid == group
        guard isOwned || fchown(descriptor, owner, group) == 0 else { return false }
        if list.isEmpty {
            // A new file may have inherited a list from its directory.
            _ = unsafe fremovexattr(descriptor, Self.listAttribute)
        } else if unsafe fsetxattr(descriptor, Self.listAttribute, list, list.count, 0) != 0 {
            return false
        }
        return fchmod(descriptor, mode) == 0
    }
}
