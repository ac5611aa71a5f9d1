#!/usr/bin/env bash
# Runs three nodes in network namespaces, with dropped packets, sidecars, DNS faults and a thin link.
source Tests/InteropChecks/common.bash
need iproute2 mount python3
if (isolated unshare --mount ip tuntap add mode tun); then
    need_server haproxy
    isolated python3 Tests/InteropChecks/lib/links.py "$@"
else
    echo "Skipped: this needs the right to create namespaces and TUN devices."
fi
