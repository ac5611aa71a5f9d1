import Client
import Configuration
import Providers

/// The node that the options of `verdict member add` describe.
struct NewMember {
    let host: String?
    private let arguments: Arguments
    private let node: Int?
    private let region, peer, http, origin: String?
    private let peerPort, httpPort: Int?

    init(_ arguments: Arguments) throws(CommandFailure) {
        self.arguments = arguments
        node = try arguments.integer("--node", 1...65_535)
        region = try arguments.region()
        peer = try arguments.address("--peer")
        http = try arguments.address("--http")
        origin = try arguments.publicOrigin()
        peerPort = try arguments.integer("--peer-port", 1...65_535)
        httpPort = try arguments.integer("--http-port", 1...65_535)
        host = arguments.value("--host").flatMap(parseHost)
        if let text = arguments.value("--host"), host == nil {
            throw arguments.failure("--host must be an IP address or a DNS name, is \"\(text)\"")
        }
        let given = Set(["--host", "--peer", "--http"].filter(arguments.has))
        guard given == ["--host"] || given == ["--peer", "--http"] || given.isEmpty && node != nil
        else { throw arguments.failure("give either --host, or --peer and --http") }
        guard host != nil || peerPort == nil && httpPort == nil else {
            throw arguments.failure("--http-port and --peer-port need --host")
        }
        if !given.isEmpty { _ = try arguments.required("--region") }
    }

    /// Fills in the defaults, so that a repeated command means the same node.
    func resolve(in list: MemberList, _ client: MemberClient) throws(CommandFailure)
        -> MemberList.Member
    {
        func address(port: Int?, like other: String?) -> String? {
            guard let host, let port = port.map(UInt16.init) ?? SocketAddress(other ?? "")?.port
            else { return nil }
            return SocketAddress(host: host, port: port).description
        }
        let peer = peer ?? address(port: peerPort, like: list.members.first?.peer)
        let http = http ?? address(port: httpPort, like: list.members.first?.http)
        let same = list.members.first { $0.peer == peer && $0.region == region }
        if node == nil, let same, same.isVoter, same.reachable == false {
            throw CommandFailure(
                .no,
                "node \(same.node) has this address and is unreachable; start it, replace its disk, or remove it first"
            )
        }
        let number = node ?? same?.node ?? list.nextNumber
        let isUsed = list[number] != nil || list.removed.contains(number)
        let known = isUsed ? list[number] : try client.files.member(number)
        guard let region = region ?? known?.region, let peer = peer ?? known?.peer,
            let http = http ?? known?.http
        else { throw arguments.failure("give --region and either --host, or --peer and --http") }
        let isSame = known.map { ($0.region, $0.peer, $0.http) == (region, peer, http) }
        if host != nil, !isUsed, isSame == false {
            throw CommandFailure(
                .no,
                "\(client.files.configuration(of: number)) has another region or other addresses; remove it, or choose another number with --node"
            )
        }
        return MemberList.Member(
            node: number,
            region: region,
            peer: peer,
            http: http,
            public: origin
                ?? (isSame == true ? known?.public : host.map { _ in client.origin(of: http) })
        )
    }
}

extension Arguments {
    func region() throws(CommandFailure) -> String? {
        guard let name = value("--region") else { return nil }
        if isName(name) { return name }
        throw failure("--region must be 1–64 characters of A-Z a-z 0-9 . _ : -")
    }

    func address(_ name: String) throws(CommandFailure) -> String? {
        guard let text = value(name) else { return nil }
        guard let address = SocketAddress(text), address.port != 0, parseHost(address.host) != nil
        else {
            throw failure("\(name) must be a host and port such as 10.0.2.7:9443, is \"\(text)\"")
        }
        return address.description
    }

    func publicOrigin() throws(CommandFailure) -> String? {
        guard let text = value("--public") else { return nil }
        if let origin = PublicOrigin(text) { return origin.text }
        throw failure("--public must be an origin such as https://ivr.bank.example, is \"\(text)\"")
    }
}
