package import Configuration

extension NodeConfiguration {
    /// Reads a configuration file.
    ///
    /// The secrets are read apart, by `Secrets.load`.
    /// - Throws: all findings, each with file, line and field.
    package static func load(_ path: String) throws(ConfigurationError) -> NodeConfiguration {
        try NodeConfiguration(reading: ConfigurationFile(readingText: path))
    }
}

extension Secrets {
    /// Reads a file of secrets; only its owner and its group may be able to read it.
    ///
    /// - Throws: all findings, each with file, line and field; none quotes a secret.
    package static func load(_ path: String) throws(ConfigurationError) -> Secrets {
        try Secrets(reading: ConfigurationFile(readingText: path, isSecret: true))
    }

    /// Reads a node's secrets file, which must have a secret for each of its webhooks, checkers and carriers.
    package static func load(for configuration: NodeConfiguration) throws(ConfigurationError)
        -> Secrets
    {
        try load(configuration.secretsFile).matched(with: configuration)
    }
}

extension AGISettings {
    package static func load(_ path: String) throws(ConfigurationError) -> AGISettings {
        try AGISettings(reading: ConfigurationFile(readingText: path, isSecret: true))
    }
}
