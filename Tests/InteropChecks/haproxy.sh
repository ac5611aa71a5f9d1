#!/usr/bin/env bash
# Restarts every node under load behind the example configuration of HAProxy.
source Tests/InteropChecks/common.bash
need python3 openssl
need_server haproxy
exec python3 Tests/InteropChecks/lib/balancer.py haproxy
