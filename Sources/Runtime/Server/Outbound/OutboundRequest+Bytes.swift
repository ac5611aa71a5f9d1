import API
import Configuration
import HTTP
import Outbound

extension OutboundRequest {
    /// False if a part could break out of its line.
    var isWellFormed: Bool {
        HeaderField.isToken(method) && target.hasPrefix("/")
            && !target.hasByte { !(0x21...0x7e).contains($0) }
            && headers.allSatisfy { HeaderField.problem(name: $0.name, value: $0.value) == nil }
    }

    /// With a `proxy` it has the absolute form, in which a proxy forwards plain HTTP.
    func bytes(to origin: WebOrigin, forwardedBy proxy: Proxy?) -> [UInt8] {
        let host = origin.description.drop { $0 != "/" }.dropFirst(2)
        var head = "\(method) \(proxy == nil ? "" : origin.description)\(target) HTTP/1.1\r\n"
        head += "Host: \(host)\r\n\(proxy?.authorizationLine ?? "")"
        if !headers.contains(where: { $0.name.lowercased() == "user-agent" }) {
            head += "User-Agent: verdict/\(VerdictVersion.text)\r\n"
        }
        if let body { head += "Content-Length: \(body.count)\r\n" }
        for (name, value) in headers { head += "\(name): \(value)\r\n" }
        return Array("\(head)\r\n".utf8) + (body ?? [])
    }
}
