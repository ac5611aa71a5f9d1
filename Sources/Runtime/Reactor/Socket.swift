import CLinux
import Glibc
import Text

/// What became of reading from or writing to a socket.
package enum Transfer: Hashable, Sendable {
    /// So many bytes, at least one.
    case bytes(Int)
    case wouldBlock
    /// The other side has closed in good order.
    case closed
    /// The connection was reset or broken, with the system's error number.
    case failed(Int32)
}

/// TCP sockets, never blocking.
package enum Socket {
    /// Begins to connect; the descriptor becomes writable when that has ended, and
    /// `connectionError` tells how.
    package static func connect(
        to address: ResolvedAddress,
        isWideArea: Bool = false
    ) throws(SystemError) -> FileDescriptor {
        let descriptor = try address.openSocket()
        disableDelay(descriptor)
        if isWideArea { tuneForWideArea(descriptor) }
        let number = descriptor.number
        let result = unsafe address.withPointer { unsafe Glibc.connect(number, $0, $1) }
        if result != 0, errno != EINPROGRESS {
            throw SystemError("connect", code: errno)
        }
        return descriptor
    }

    /// How a connection attempt ended: 0, or the error number.
    package static func connectionError(_ descriptor: borrowing FileDescriptor) -> Int32 {
        var code: Int32 = 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        let result = unsafe getsockopt(descriptor.number, SOL_SOCKET, SO_ERROR, &code, &length)
        return result == 0 ? code : errno
    }

    /// Sends small messages at once instead of waiting for more (`TCP_NODELAY`).
    package static func disableDelay(_ descriptor: borrowing FileDescriptor) {
        var on: Int32 = 1
        _ = unsafe setsockopt(
            descriptor.number,
            Int32(IPPROTO_TCP),
            TCP_NODELAY,
            &on,
            socklen_t(MemoryLayout<Int32>.size)
        )
    }

    /// Prepares a socket for paths that drop packets; call it before `connect` or `listen`.
    static func tuneForWideArea(_ descriptor: borrowing FileDescriptor) {
        // A tunnel may drop larger packets without ICMP. These fit the least MTU of IPv6.
        var size: Int32 = 1200
        let length = socklen_t(MemoryLayout<Int32>.size)
        _ = unsafe setsockopt(descriptor.number, Int32(IPPROTO_TCP), TCP_MAXSEG, &size, length)
        // BBR does not take random loss for congestion. Where the kernel refuses it, the default stays.
        _ = unsafe setsockopt(descriptor.number, Int32(IPPROTO_TCP), TCP_CONGESTION, "bbr", 3)
    }

    /// Reads what is there into a buffer, from its start; `limit` bytes at most.
    package static func read(
        _ descriptor: borrowing FileDescriptor,
        into buffer: inout [UInt8],
        limit: Int = .max,
        peeks: Bool = false
    ) -> Transfer {
        let number = descriptor.number
        let count = unsafe buffer.withUnsafeMutableBytes { bytes in
            unsafe recv(
                number,
                bytes.baseAddress,
                min(limit, bytes.count),
                peeks ? Int32(MSG_PEEK) : 0
            )
        }
        return outcome(count)
    }

    /// Writes bytes of a buffer from an offset on.
    package static func write(
        _ descriptor: borrowing FileDescriptor,
        _ bytes: [UInt8],
        from offset: Int
    ) -> Transfer {
        let number = descriptor.number
        let count = unsafe bytes.withUnsafeBytes { bytes in
            unsafe send(
                number,
                bytes.baseAddress.map { unsafe $0 + offset },
                bytes.count - offset,
                Int32(MSG_NOSIGNAL)
            )
        }
        return outcome(count)
    }

    private static func outcome(_ count: Int) -> Transfer {
        if count > 0 { return .bytes(count) }
        if count == 0 { return .closed }
        switch errno {
        case EAGAIN, EINTR: return .wouldBlock
        default: return .failed(errno)
        }
    }
}

extension Socket {
    /// The other end's address; nil once the connection is reset.
    static func remoteAddress(_ descriptor: borrowing FileDescriptor) -> HostPort? {
        let number = descriptor.number
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        var host = [CChar](repeating: 0, count: 64)
        return unsafe withUnsafeMutableBytes(of: &storage) { raw in
            let address = unsafe raw.baseAddress?.assumingMemoryBound(to: sockaddr.self)
            guard unsafe getpeername(number, address, &length) == 0,
                unsafe getnameinfo(address, length, &host, 64, nil, 0, NI_NUMERICHOST) == 0
            else { return nil }
            return HostPort(
                host: String(bounded: host.prefix { $0 != 0 }.map { UInt8($0) }),
                port: unsafe UInt16(bigEndian: raw.load(fromByteOffset: 2, as: UInt16.self))
            )
        }
    }

    /// Tells the other side that nothing more will be written; it can still be read from.
    package static func finishWriting(_ descriptor: borrowing FileDescriptor) {
        _ = shutdown(descriptor.number, Int32(SHUT_WR))
    }

    /// Gives a connection up when what was sent is not acknowledged for this long
    /// (`TCP_USER_TIMEOUT`), so that a link behind a cut is made anew once the cut is healed.
    package static func limitUnacknowledged(
        _ descriptor: borrowing FileDescriptor,
        milliseconds: UInt32
    ) {
        var limit = milliseconds
        _ = unsafe setsockopt(
            descriptor.number,
            Int32(IPPROTO_TCP),
            TCP_USER_TIMEOUT,
            &limit,
            socklen_t(MemoryLayout<UInt32>.size)
        )
    }
}

extension SystemError {
    /// Whether a connection's error says that the other process is gone, rather than that nothing
    /// was heard.
    package static func meansReset(_ code: Int32) -> Bool {
        code == ECONNRESET || code == EPIPE || code == ECONNREFUSED
    }
}
