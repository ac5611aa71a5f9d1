import Glibc

/// The notification protocol of systemd (`sd_notify`); without `NOTIFY_SOCKET` it does nothing.
package enum ServiceManager {
    package enum State: String {
        case ready = "READY=1"
        case stopping = "STOPPING=1"
    }

    package static func notify(_ state: State) {
        guard let variable = unsafe getenv("NOTIFY_SOCKET") else { return }
        var path = Array(unsafe String(cString: variable).utf8)
        // An abstract socket's name starts with a zero byte.
        if path.first == UInt8(ascii: "@") { path[0] = 0 }
        let address = unsafe withUnsafeBytes(of: sa_family_t(AF_UNIX)) { unsafe Array($0) } + path
        let number = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard number >= 0 else { return }
        defer { close(number) }
        _ = unsafe address.withUnsafeBytes {
            unsafe sendto(
                number,
                state.rawValue,
                state.rawValue.utf8.count,
                Int32(MSG_NOSIGNAL | MSG_DONTWAIT),
                $0.baseAddress?.assumingMemoryBound(to: sockaddr.self),
                socklen_t($0.count)
            )
        }
    }
}
