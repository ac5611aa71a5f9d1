#!/usr/bin/env bash
# Restarts every node under load behind the example configuration of HAProxy, and runs it as in Kubernetes too.
source Tests/InteropChecks/common.bash
need python3 openssl
need_server haproxy
# Both mostly wait, so they run together.
python3 Tests/InteropChecks/lib/balanced_pods.py > >(sed -u 's/^/pods: /') 2>&1 &
pods=$!
status=0
python3 Tests/InteropChecks/lib/balancer.py haproxy || status=$?
wait "$pods" || status=$?
exit "$status"
