import Glibc

/// An address as the system takes it: a family and bytes.
package struct ResolvedAddress: Hashable, Sendable {
    private let storage: [UInt8]
    private let family: Int32

    /// What a host and port mean without asking anybody: the host is an IP address.
    ///
    /// - Returns: `nil` if the host is a name.
    package static func numeric(_ address: HostPort) -> ResolvedAddress? {
        try? lookUp(address, flags: AI_NUMERICHOST | AI_NUMERICSERV).first
    }

    /// The first address of a host; may take seconds, so not for a loop's thread.
    package static func find(_ address: HostPort) throws(SystemError) -> ResolvedAddress {
        if let numeric = numeric(address) { return numeric }
        guard let first = try lookUp(address).first else {
            throw SystemError("resolve \(address)", code: EADDRNOTAVAIL)
        }
        return first
    }

    /// Asks the system's resolver, which may take seconds; not for the loop's thread.
    static func lookUp(_ address: HostPort) throws(SystemError) -> [ResolvedAddress] {
        try lookUp(address, flags: AI_NUMERICSERV)
    }

    private static func lookUp(
        _ address: HostPort,
        flags: Int32
    ) throws(SystemError) -> [ResolvedAddress] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        unsafe hints.ai_flags = flags
        var list: UnsafeMutablePointer<addrinfo>?
        let code = unsafe getaddrinfo(address.host, String(address.port), &hints, &list)
        guard code == 0 else {
            let reason = unsafe String(cString: gai_strerror(code))
            throw SystemError("resolve \(address) (\(reason))", code: EADDRNOTAVAIL)
        }
        var found: [ResolvedAddress] = []
        var next = unsafe list
        while let item = unsafe next {
            let bytes = unsafe UnsafeRawBufferPointer(
                start: item.pointee.ai_addr,
                count: Int(item.pointee.ai_addrlen)
            )
            unsafe found.append(
                ResolvedAddress(storage: Array(bytes), family: item.pointee.ai_family)
            )
            unsafe next = item.pointee.ai_next
        }
        unsafe freeaddrinfo(list)
        guard !found.isEmpty else {
            throw SystemError("resolve \(address)", code: EADDRNOTAVAIL)
        }
        return found
    }

    /// The end of the message about a failed connection to a host with these addresses; usually empty.
    package static func advice(after code: Int32, at addresses: [ResolvedAddress]) -> String {
        guard code == ECONNREFUSED, !addresses.isEmpty,
            addresses.allSatisfy({ $0.family == AF_INET6 })
        else { return "" }
        return "; the host has only IPv6 addresses, so it must listen on [::], not 0.0.0.0"
    }

    private init(storage: [UInt8], family: Int32) {
        self.storage = storage
        self.family = family
    }

    func openSocket() throws(SystemError) -> FileDescriptor {
        let kind = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let number = socket(family, Int32(kind), 0)
        guard number >= 0 else { throw SystemError("socket", code: errno) }
        return FileDescriptor(owning: number)
    }

    func withPointer(_ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
        unsafe storage.withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress else {
                fatalError("invariant broken: an empty socket address")
            }
            return unsafe body(
                base.assumingMemoryBound(to: sockaddr.self),
                socklen_t(bytes.count)
            )
        }
    }
}

/// Looks host names up beside the loop, since the system's resolver blocks its caller.
package enum Resolver {
    /// Looks a name up on a thread of its own; `completion` is called there.
    package static func lookUp(
        _ address: HostPort,
        completion: @escaping @Sendable (Result<[ResolvedAddress], SystemError>) -> Void
    ) throws(SystemError) {
        let thread = try WorkerThread("a resolver thread") {
            do throws(SystemError) {
                completion(.success(try ResolvedAddress.lookUp(address)))
            } catch {
                completion(.failure(error))
            }
        }
        thread.detach()
    }
}
