#!/usr/bin/env bash
# Runs the sh blocks of the deployment page with the packaged binary; only the ports differ.
# shellcheck source=Tests/InteropChecks/common.bash
source "$(dirname "${BASH_SOURCE[0]}")/common.bash"
need binutils ca-certificates curl python3

work=$(mktemp -d)
trap 'jobs -pr | xargs -r kill -KILL; tail -n 20 "$work"/prod/*.log; rm -rf "$work"' EXIT
port=$(PYTHONPATH=Tests/InteropChecks/lib python3 -c 'import cluster; print(cluster.free_base_port())')
cluster/package --output "$work"
dpkg-deb --extract "$work"/*.deb "$work/root"
cd "$work"
PATH=$work/root/usr/bin:$PATH
awk '/^```/ { inside = $0 == "```sh"; next } inside' root/usr/share/doc/verdict/docs/operate/deploy.md |
    sed "s/:8443/:$port/; s/verdict init/& --http-port $port --peer-port $((port + 1))/" >page.sh
# shellcheck source=/dev/null
source page.sh >output
cat output
grep -q '"state":"verified"' output
if grep -E 'level=error|check the configuration' prod/*.log; then exit 1; fi
