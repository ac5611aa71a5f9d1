import Audio
import Client
import Glibc
import Reactor

/// A prompt on disk for Asterisk to play.
///
/// It can hold a code, so only this user can read it.
struct SpeechFile {
    private let folder: String

    /// The name that Asterisk takes, which adds the format's extension itself.
    var name: String { "\(folder)/prompt" }

    static var temporaryDirectory: String {
        let path = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? ""
        // Asterisk would look for a relative name among its own sounds.
        return path.hasPrefix("/") ? path : "/tmp"
    }

    init(_ sound: Sound) throws(CommandFailure) {
        folder = "\(Self.temporaryDirectory)/verdict-agi-\(randomHex(bytes: 12))"
        try makeDirectory(folder)
        do {
            try write(sound.rawBytes, to: "\(name).sln", mode: 0o600)
        } catch {
            delete()
            throw error
        }
    }

    func delete() {
        unsafe unlink("\(name).sln")
        unsafe rmdir(folder)
    }
}
