import Configuration

// Unknown members are ignored, because scripts and later releases may add their own.

extension ClusterFile {
    init(reading file: ClusterFileValue) throws(ConfigurationError) {
        self.init(
            nodes: try file.required("nodes").items().map(Node.init(reading:)),
            tokens: try Tokens(reading: file.required("tokens")),
            providers: try file.optional("providers").map(PlatformCredentials.init(reading:)),
            ca: try file.optional("ca")?.string()
        )
        joining = try file.optional("joining").map(Node.init(reading:))
        phone = try file.optional("phone").map(TrialCarrier.init(reading:))
        checker = try file.optional("checker").map(TrialChecker.init(reading:))
        relays = try file.optional("relays").map(RelayPlan.init(reading:))
    }
}

extension ClusterFile.Node {
    /// Only the number and the origin are required.
    fileprivate init(reading value: ClusterFileValue) throws(ConfigurationError) {
        node = Int(try value.required("node").number())
        http = try value.required("http").string()
        region = try value.optional("region")?.string() ?? ""
        `public` = try value.optional("public")?.string() ?? http
        peer = try value.optional("peer")?.string() ?? ""
        pid = try value.optional("pid")?.number()
        data = try value.optional("data")?.string() ?? ""
    }
}

extension ClusterFile.Tokens {
    fileprivate init(reading value: ClusterFileValue) throws(ConfigurationError) {
        var byRole: [String: String] = [:]
        for (role, token) in try value.members() where byRole[role] == nil {
            byRole[role] = try token.string()
        }
        self.init(byRole)
    }
}

extension PlatformCredentials {
    fileprivate init(reading value: ClusterFileValue) throws(ConfigurationError) {
        func shared(_ name: String) throws(ConfigurationError) -> Shared? {
            guard let platform = try value.optional(name) else { return nil }
            return Shared(secret: try platform.required("secret").string())
        }
        twilio = try shared("twilio")
        signalwire = try shared("signalwire")
        plivo = try shared("plivo")
        jambonz = try shared("jambonz")
        asterisk = try shared("asterisk")
        if let account = try value.optional("telnyx") {
            telnyx = Telnyx(privateSeedHex: try account.required("private_seed_hex").string())
        }
        if let account = try value.optional("vonage") {
            vonage = Vonage(
                secret: try account.required("secret").string(),
                apiKey: try account.required("api_key").string()
            )
        }
        if let account = try value.optional("bandwidth") {
            bandwidth = Bandwidth(
                username: try account.required("username").string(),
                password: try account.required("password").string()
            )
        }
    }
}

extension TrialCarrier {
    fileprivate init(reading value: ClusterFileValue) throws(ConfigurationError) {
        api = try value.required("api").string()
        account = try value.required("account").string()
        username = try value.required("username").string()
        password = try value.required("password").string()
    }
}

extension TrialChecker {
    fileprivate init(reading value: ClusterFileValue) throws(ConfigurationError) {
        url = try value.required("url").string()
        secret = try value.required("secret").string()
    }
}

extension RelayPlan {
    fileprivate init(reading value: ClusterFileValue) throws(ConfigurationError) {
        matrix = try value.required("matrix").string()
        links = try value.required("links").items().map { link throws(ConfigurationError) in
            Link(
                from: Int(try link.required("from").number()),
                to: Int(try link.required("to").number()),
                peer: Int(try link.required("peer").number()),
                http: Int(try link.required("http").number())
            )
        }
        cut = try value.required("cut").items().map { node throws(ConfigurationError) in
            Int(try node.number())
        }
    }
}
