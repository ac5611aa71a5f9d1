extension Metrics {
    /// Certificates, clients and their reloading.
    func writeCredentials(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.begin(
            "verdict_certificate_expiry_timestamp_seconds",
            .gauge,
            help: "Unix time at which a certificate in use expires."
        )
        for (use, seconds) in gauges.certificateExpiries { text.sample([("use", use)], seconds) }
        text.begin(
            "verdict_client_expiry_timestamp_seconds",
            .gauge,
            help: "Unix time at which a client's tokens expire."
        )
        for (name, seconds) in gauges.clientExpiries { text.sample([("client", name)], seconds) }
        text.begin(
            "verdict_tls_handshake_failures_total",
            .counter,
            help: "TLS handshakes that failed or timed out, by port."
        )
        text.sample([("port", "http")], httpHandshakeFailures)
        text.sample([("port", "peer")], peerHandshakeFailures)
        text.gauge(
            "verdict_last_reload_successful",
            gauges.lastReloadSucceeded ? 1 : 0,
            "0 if the last reload left old secrets or certificates in use."
        )
    }
}
