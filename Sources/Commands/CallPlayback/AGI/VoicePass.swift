import Digest
import Glibc

/// Remembers between calls that a slow voice has said the sample number, which costs Piper as much as a prompt.
///
/// The record is an empty file that only this user can have made. Without it, the sample is simply run again.
struct VoicePass {
    private static let validSeconds = 3600
    private static let nameBytes = 16

    private let path: String

    /// `words` are the speech command with its language and voice filled in.
    init(for words: [String]) {
        let identity = (words + words.map(Self.version)).joined(separator: "\0")
        let digest = SHA256.hash(of: Array(identity.utf8))
        let name = Hex.string(Array(digest.prefix(Self.nameBytes)))
        path = "\(SpeechFile.temporaryDirectory)/verdict-voice-\(geteuid())-\(name)"
    }

    /// A word may name a script or a model, whose replacement is another voice.
    private static func version(of word: String) -> String {
        var status = stat()
        guard unsafe stat(word, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return "" }
        return "\(status.st_ino) \(status.st_ctim.tv_sec) \(status.st_ctim.tv_nsec)"
    }

    var isRecent: Bool {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else { return false }
        let age = time(nil) - status.st_mtim.tv_sec
        return status.st_uid == geteuid() && status.st_mode == S_IFREG | S_IRUSR | S_IWUSR
            && (0..<Self.validSeconds).contains(age)
    }

    func record() {
        unsafe unlink(path)
        // `O_EXCL` follows no link that another user has put there.
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)
        if file >= 0 { close(file) }
    }
}
