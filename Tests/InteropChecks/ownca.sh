#!/usr/bin/env bash
# Follows "Use your own CA" in certificates.md, and then uses the verdict command, HAProxy, nginx and Prometheus.
source Tests/InteropChecks/common.bash
need python3 openssl
for server in haproxy nginx prometheus; do need_server "$server"; done
exec python3 Tests/InteropChecks/lib/own_ca.py
