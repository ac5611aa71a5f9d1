package import Client
import FoundationEssentials
import Glibc

/// A file that a command is about to write.
package struct NewFile {
    var path: String
    var text: String
    var isSecret = false
}

extension [NewFile] {
    /// Writes the files and their directories, replacing what is there.
    package func replace() throws(CommandFailure) {
        for file in self {
            for slash in file.path.indices.dropFirst() where file.path[slash] == "/" {
                let parent = String(file.path[..<slash])
                if !FileManager.default.fileExists(atPath: parent) { try makeDirectory(parent) }
            }
            try write(file.text, to: file.path, mode: file.isSecret ? 0o600 : 0o644)
        }
    }

    /// Writes the files, or nothing if one of them exists.
    func create() throws(CommandFailure) {
        for file in self {
            var status = stat()
            guard unsafe lstat(file.path, &status) == 0 else { continue }
            throw CommandFailure(.no, "\(file.path) exists already; nothing was written")
        }
        try replace()
    }
}
