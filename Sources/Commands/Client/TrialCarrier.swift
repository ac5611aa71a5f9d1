import Digest

/// The account at `verdict phone` through which a local cluster dials: `phone` in `cluster.json`.
package struct TrialCarrier: Encodable, Sendable {
    /// Numbers from the range that is reserved for fiction.
    package static let callerID = "+12025550100"
    package static let handset = "+12025550101"

    /// Where the phone listens.
    package var api: String
    package var account: String
    var username: String
    var password: String

    /// Draws the credentials.
    package init(port: Int) {
        api = "http://127.0.0.1:\(port)"
        (account, username) = ("AC\(randomHex(bytes: 16))", "SK\(randomHex(bytes: 16))")
        password = randomHex(bytes: 16)
    }

    package var authorization: String {
        "Basic \(Base64.string(Array("\(username):\(password)".utf8)))"
    }

    /// The account's path in Twilio's API, without `.json`.
    package var path: String { "/2010-04-01/Accounts/\(account)" }

    /// Its lines in a node's configuration.
    package var settings: String {
        """
          // Calls go to `verdict phone`. Real carriers need far lower limits.
          dialing: {
            allowed_prefixes: ["+1500555", "+120255501"], // test numbers and fictional numbers
            max_calls: { count: 100, seconds: 10 },
            max_calls_per_hour: 100000,
            carriers: [
              { name: "trial", provider: "twilio", from: "\(Self.callerID)", calls_per_second: 100, api: "\(api)" },
            ],
          },
        """
    }

    /// Its line in the secrets file.
    package var secrets: String {
        #"  carriers: { trial: { account: "\#(account)", username: "\#(username)", password: "\#(password)" } },"#
    }
}
