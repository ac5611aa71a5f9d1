#!/usr/bin/env bash
# Delivers webhooks through tinyproxy to nginx, which limits the rate and requires a client certificate and a header.
source Tests/InteropChecks/common.bash
need python3 openssl
need_server nginx
need_server tinyproxy-bin
exec python3 Tests/InteropChecks/lib/egress.py
