package import Digest

/// What each voice platform signs with, as `cluster.json` has it so that calls can be simulated.
package struct PlatformCredentials: Encodable, Sendable {
    package struct Shared: Encodable, Sendable {
        package var secret: String
    }
    package struct Vonage: Encodable, Sendable {
        package var secret: String
        package var apiKey: String

        private enum CodingKeys: String, CodingKey { case secret, apiKey = "api_key" }
    }
    package struct Telnyx: Encodable, Sendable {
        var privateSeedHex: String

        package var key: Ed25519.PrivateKey? {
            Hex.decode(privateSeedHex).flatMap(Ed25519.PrivateKey.init)
        }

        private enum CodingKeys: String, CodingKey { case privateSeedHex = "private_seed_hex" }
    }
    package struct Bandwidth: Encodable, Sendable {
        package var username: String
        package var password: String
    }

    package var twilio: Shared?
    package var signalwire: Shared?
    package var telnyx: Telnyx?
    package var vonage: Vonage?
    package var plivo: Shared?
    package var jambonz: Shared?
    package var bandwidth: Bandwidth?
    package var asterisk: Shared?

    /// Draws credentials for a trial, and gives the matching entries of a secrets file's `providers`.
    package static func trial() -> (credentials: PlatformCredentials, settings: [String]) {
        func shared() -> Shared { Shared(secret: randomHex(bytes: 16)) }
        let (twilio, signalwire, plivo, jambonz) = (shared(), shared(), shared(), shared())
        let asterisk = shared()
        let telnyx = Telnyx(privateSeedHex: randomHex(bytes: 32))
        let vonage = Vonage(secret: randomHex(bytes: 16), apiKey: randomHex(bytes: 4))
        let bandwidth = Bandwidth(username: "trial", password: randomHex(bytes: 16))
        let settings = [
            #"twilio: { secrets: ["\#(twilio.secret)"] },"#,
            #"signalwire: { secrets: ["\#(signalwire.secret)"] },"#,
            #"telnyx: { public_keys: ["\#(Base64.string(telnyx.key?.publicKey.bytes ?? []))"] },"#,
            #"vonage: { accounts: [{ api_key: "\#(vonage.apiKey)", secrets: ["\#(vonage.secret)"] }] },"#,
            #"plivo: { secrets: ["\#(plivo.secret)"] },"#,
            #"jambonz: { secrets: ["\#(jambonz.secret)"] },"#,
            #"bandwidth: { accounts: [{ username: "\#(bandwidth.username)", passwords: ["\#(bandwidth.password)"] }] },"#,
            "vxml: { enabled: true },",
            #"asterisk: { secrets: ["\#(asterisk.secret)"] },"#,
        ]
        let credentials = PlatformCredentials(
            twilio: twilio,
            signalwire: signalwire,
            telnyx: telnyx,
            vonage: vonage,
            plivo: plivo,
            jambonz: jambonz,
            bandwidth: bandwidth,
            asterisk: asterisk
        )
        return (credentials, settings)
    }
}

/// Bytes that nobody can guess, in hex.
package func randomHex(bytes count: Int) -> String { Hex.string(SecureRandom.bytes(count)) }
