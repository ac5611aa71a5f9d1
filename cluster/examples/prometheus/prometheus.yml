# Scrapes a three-node cluster. Replace the addresses, and copy the cluster's ca.pem and alerts.yml beside this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  # One job per cluster. Scrape the nodes themselves, never a load balancer; /metrics needs no token.
  - job_name: verdict
    scheme: https
    tls_config:
      ca_file: ca.pem
      # Every node's certificate has this name. With your own CA, replace it: see docs/operate/certificates.md.
      server_name: verdict.internal
    static_configs:
      - targets: ["10.0.1.1:8443", "10.0.2.1:8443", "10.0.3.1:8443"]
