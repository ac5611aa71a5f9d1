#!/usr/bin/env bash
# Verifies a real SIP call between two baresip processes, with a wrong code and the right one as DTMF.
source Tests/InteropChecks/common.bash
need python3 iproute2
need_server baresip-core
# baresip binds RTP to every interface, so it and the cluster get a network with only loopback.
isolate=(unshare --net)
"${isolate[@]}" true 2>/dev/null || isolate+=(--map-root-user)
if ! "${isolate[@]}" true; then
    echo "Skipped: this needs the right to create a network namespace."
    exit 0
fi
PATH=$PATH:/usr/sbin exec "${isolate[@]}" sh -c 'ip link set lo up && exec python3 Tests/InteropChecks/lib/sip.py'
