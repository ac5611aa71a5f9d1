import API
import Configuration
import Digest
import HTTP
import Outbound

extension OutboundRequest {
    private static let usualHeadBytes = 512

    /// False if a part could break out of its line.
    var isWellFormed: Bool {
        HeaderField.isToken(method) && target.hasPrefix("/")
            && !target.hasByte { !(0x21...0x7e).contains($0) }
            && headers.allSatisfy { HeaderField.problem(name: $0.name, value: $0.value) == nil }
    }

    /// With a `proxy` it has the absolute form, in which a proxy forwards plain HTTP.
    func bytes(to origin: WebOrigin, forwardedBy proxy: Proxy?) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.usualHeadBytes + (body?.count ?? 0))
        let prefix = proxy == nil ? "" : origin.description
        bytes.append(joining: method, " ", prefix, target, " HTTP/1.1\r\n")
        bytes.append(joining: "Host: ", origin.authority, "\r\n", proxy?.authorizationLine ?? "")
        if !headers.contains(where: { $0.name.lowercased() == "user-agent" }) {
            bytes.append(joining: "User-Agent: verdict/", VerdictVersion.text, "\r\n")
        }
        if let body { bytes.append(joining: "Content-Length: ", String(body.count), "\r\n") }
        for (name, value) in headers { bytes.append(joining: name, ": ", value, "\r\n") }
        bytes.append(utf8: "\r\n")
        bytes += body ?? []
        return bytes
    }
}
