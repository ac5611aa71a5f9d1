#!/usr/bin/env bash
# Plays calls through HAProxy, nginx and a balancer without retries while nodes fail.
source Tests/InteropChecks/common.bash
need python3 openssl
need_server haproxy
need_server nginx
# They mostly wait, so they run together.
runs=()
for balancer in haproxy nginx cloud; do
    python3 Tests/InteropChecks/lib/balanced_calls.py "$balancer" > >(sed -u "s/^/$balancer: /") 2>&1 &
    runs+=($!)
done
status=0
for run in "${runs[@]}"; do wait "$run" || status=$?; done
exit "$status"
