package import Configuration
import FoundationEssentials
import Glibc

extension ConfigurationFile {
    /// A file larger than this is no configuration.
    package static let maxBytes = 1 << 20

    /// Reads a text file as UTF-8, or in the encoding that its byte order mark names.
    ///
    /// - Throws: one finding, without a line.
    package init(readingText path: String, isSecret: Bool = false) throws(ConfigurationError) {
        try Self.check(path, isSecret: isSecret)
        var encoding = String.Encoding.utf8
        guard let text = try? String(contentsOfFile: path, usedEncoding: &encoding) else {
            throw Self.failure(path, "cannot be read as text; save it as UTF-8")
        }
        self.init(path: path, bytes: Array(text.utf8))
    }

    /// Reads a file's bytes as they are, for PEM, which allows any bytes around its blocks.
    ///
    /// - Throws: one finding, without a line.
    package init(reading path: String, isSecret: Bool = false) throws(ConfigurationError) {
        try Self.check(path, isSecret: isSecret)
        guard let data = FileManager.default.contents(atPath: path) else {
            throw Self.failure(path, "cannot be read")
        }
        self.init(path: path, bytes: Array(data))
    }

    /// Accepts a regular file; a secret one only if others may not read it, and only its owner may write it.
    private static func check(_ path: String, isSecret: Bool) throws(ConfigurationError) {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw failure(path, "cannot be opened: \(reason(errno))") }
        defer { close(descriptor) }

        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else {
            throw failure(path, "cannot be examined: \(reason(errno))")
        }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw failure(path, "is not a regular file")
        }
        // Kubernetes and systemd hand secrets over with read access for the group.
        if isSecret, status.st_mode & 0o026 != 0 {
            let mode = String(status.st_mode & 0o7777, radix: 8)
            throw failure(
                path,
                "holds secrets but other users can access it (mode 0\(mode)); run: chmod g-w,o= \(path)"
                    + ", or mount it with mode 0440"
            )
        }
        guard status.st_size <= maxBytes else {
            throw failure(path, "is larger than \(maxBytes) bytes")
        }
    }

    private static func failure(_ path: String, _ problem: String) -> ConfigurationError {
        ConfigurationError([.init(file: path, problem: problem)])
    }

    private static func reason(_ code: Int32) -> String {
        switch code {
        case ENOENT: "no such file"
        case EACCES: "permission denied"
        case EISDIR: "it is a directory"
        default: unsafe String(cString: strerror(code))
        }
    }
}
