import HTTP
import Providers

extension Request {
    /// The origins at which its headers say it was sent; the sender chooses them, so they serve only a diagnosis.
    var claimedOrigins: [PublicOrigin] {
        // The first proxy's value comes first.
        func first(_ name: String) -> String? {
            headers.first(name).map {
                String($0.prefix(256).prefix { $0 != "," }.filter { !" \"".contains($0) })
            }
        }
        let forwarded = first("forwarded")?.split(separator: ";")
            .first { $0.lowercased().hasPrefix("host=") }.map {
                String($0.dropFirst("host=".count))
            }
        let hosts = [first("x-forwarded-host"), forwarded, first("host")].compactMap(\.self)
        let prefixed = first("x-forwarded-prefix").map { prefix in hosts.map { $0 + prefix } } ?? []
        return (hosts + prefixed).flatMap { ["https://\($0)", "http://\($0)"] }.compactMap(
            PublicOrigin.init
        )
    }
}
