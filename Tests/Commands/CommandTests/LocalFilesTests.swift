import CLinux
import Client
import FoundationEssentials
import Glibc
import Testing

@Suite("replacing a file")
final class LocalFilesTests {
    /// Only root can give a file away.
    private let owner = geteuid() == 0 ? 4242 : geteuid()
    private let group = geteuid() == 0 ? 4243 : getegid()
    private let directory = FileManager.default.temporaryDirectory.path + "/verdict-\(UUID())"
    private var path: String { directory + "/file" }

    init() throws {
        try makeDirectory(directory)
        try saveEdit("old", to: path)
        _ = unsafe chown(path, owner, group)
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    private func expectFile(_ text: String, mode: UInt32) throws {
        var status = stat()
        _ = unsafe lstat(path, &status)
        #expect(status.st_uid == owner && status.st_gid == group)
        #expect(status.st_mode & 0o777 == mode)
        #expect(try Data(contentsOf: URL(filePath: path)) == Data(text.utf8))
    }

    @Test(
        "an edit keeps the owner and the mode",
        arguments: [0o400, 0o600, 0o640, 0o664] as [UInt32]
    )
    func edit(mode: UInt32) throws {
        _ = unsafe chmod(path, mode)
        try saveEdit("new", to: path)
        try expectFile("new", mode: mode)
    }

    @Test("a private file stays private, and a new secret becomes so")
    func newContent() throws {
        try write("certificate", to: path, mode: 0o644)
        try expectFile("certificate", mode: 0o600)
        _ = unsafe chmod(path, 0o666)
        try write("secret", to: path, mode: 0o600)
        try expectFile("secret", mode: 0o640)
    }

    @Test("an edit follows a link, unless a third user owns that")
    func link() throws {
        let link = directory + "/link"
        _ = unsafe symlink("file", link)
        try saveEdit("new", to: link)
        if unsafe lchown(link, owner + 1, group) == 0 {
            #expect(throws: CommandFailure.self) { try saveEdit("refused", to: link) }
        }
        try expectFile("new", mode: 0o600)
    }

    @Test("an edit keeps the access control list, where the file system has them")
    func accessList() throws {
        let name = "system.posix_acl_access"
        // Version 2, then user::rw-, user:7:r--, group::---, mask::r-- and other::---.
        let list: [UInt32] = [
            2, 0x6_0001, .max, 0x4_0002, 7, 0x4, .max, 0x4_0010, .max, 0x20, .max,
        ]
        let size = list.count * MemoryLayout<UInt32>.size
        guard unsafe setxattr(path, name, list, size, 0) == 0 else { return }
        try saveEdit("new", to: path)
        var kept = [UInt32](repeating: 0, count: list.count)
        _ = unsafe getxattr(path, name, &kept, size)
        #expect(kept == list)
    }
}
