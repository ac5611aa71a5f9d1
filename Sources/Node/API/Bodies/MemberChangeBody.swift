package import Configuration
internal import HTTP
internal import Providers
package import Raft
internal import Replica
internal import Verification

extension MemberChange {
    /// Reads the body that adds a member.
    init(adding request: Request) throws(Problem) {
        let object = try MemberChange.object(request, ["node", "region", "peer", "http", "public"])
        guard let number: UInt16 = try object.integer("node", expected: "a number from 1 to 65535"),
            number > 0
        else { throw .invalid(field: "node", "must be a number from 1 to 65535") }
        var member = Member(NodeID(UInt32(number)), isVoter: false)
        member.region = try object.string("region") ?? ""
        guard member.region.utf8.count <= 64, Token.isValid(text: member.region) else {
            throw .invalid(field: "region", "must be 1 to 64 characters of A-Z a-z 0-9 . _ : -")
        }
        try member.readAddresses(object)
        self = .add(member)
    }

    /// Reads new addresses for a member; those that are left out stay.
    init(moving member: Member, _ request: Request) throws(Problem) {
        var member = member
        try member.readAddresses(try MemberChange.object(request, ["peer", "http", "public"]))
        self = .setAddress(member)
    }

    private static func object(_ request: Request, _ names: [String]) throws(Problem)
        -> StrictObject
    {
        try JSONBody.checkType(request.headers)
        return try StrictObject(JSONBody.parse(request.body), members: names)
    }
}

extension Member {
    package init(_ peer: NodeConfiguration.Peer, isVoter: Bool) {
        self.init(peer.node, isVoter: isVoter)
        (region, publicOrigin) = (peer.region, peer.publicOrigin?.text ?? "")
        (peerAddress, httpAddress) = ("\(peer.address)", "\(peer.http)")
    }

    fileprivate mutating func readAddresses(_ object: StrictObject) throws(Problem) {
        func address(_ name: String, else known: String) throws(Problem) -> String {
            let text = try object.string(name) ?? known
            guard let address = SocketAddress(text), address.port != 0,
                !["0.0.0.0", "::"].contains(address.host)
            else {
                throw .invalid(field: name, "must be a host and port that other nodes can reach")
            }
            return "\(address)"
        }
        peerAddress = try address("peer", else: peerAddress)
        httpAddress = try address("http", else: httpAddress)
        guard peerAddress != httpAddress else {
            throw .invalid(field: "http", "must differ from peer")
        }
        guard let text = try object.string("public") else { return }
        guard text.utf8.count <= 300, let origin = PublicOrigin(text) else {
            throw .invalid(field: "public", "must be an origin such as https://ivr.bank.example")
        }
        publicOrigin = origin.text
    }
}

extension NodeConfiguration.Peer {
    init?(_ member: Member) {
        guard let address = SocketAddress(member.peerAddress),
            let http = SocketAddress(member.httpAddress)
        else { return nil }
        self.init(node: member.node, region: member.region, address: address, http: http)
        publicOrigin = PublicOrigin(member.publicOrigin)
    }
}

extension Membership {
    package var peers: [NodeConfiguration.Peer] { members.compactMap(NodeConfiguration.Peer.init) }
}
