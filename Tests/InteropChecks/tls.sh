#!/usr/bin/env bash
# Checks protocol versions and ciphers with openssl s_client, and the notifications that systemd waits for.
# shellcheck source=Tests/InteropChecks/common.bash
source "$(dirname "${BASH_SOURCE[0]}")/common.bash"
need openssl python3

work=$(mktemp -d)
trap 'jobs -pr | xargs -r kill -KILL; rm -rf "$work"' EXIT
port=$(PYTHONPATH=Tests/InteropChecks/lib python3 -c 'import cluster; print(cluster.free_base_port())')
cd "$work"
"$VERDICT_BINARY" local init --tls --nodes 1 --dir . --base-port "$port"

exec 3< <(python3 -u -c '
import socket
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind("notify")
print("bound")
for _ in range(2):
    print(listener.recv(100).decode())')
notified() { read -r -t 60 -u 3 line && [ "$line" = "$1" ]; }
notified bound
NOTIFY_SOCKET=$work/notify "$VERDICT_BINARY" serve --config node-1.json5 &
node=$!
notified READY=1

# handshake yes|no PORT OPTION…
handshake() {
    local result=no
    # In TLS 1.3 a client learns only by reading that its certificate was refused, so it waits for the server to close.
    if printf 'GET /livez HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n' |
        openssl s_client -quiet -verify_return_error -x509_strict -CAfile ca.pem -verify_hostname verdict.internal \
            -connect "127.0.0.1:$2" "${@:3}"; then result=yes; fi
    [ "$result" = "$1" ] || { echo "expected $1: ${*:2}" >&2 && return 1; }
}
https=$((port + 1)) peer=$((port + 1001))
handshake yes "$https" -tls1_3
handshake yes "$https" -tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256
handshake yes "$https" -tls1_2 -cipher ECDHE-ECDSA-CHACHA20-POLY1305
handshake no "$https" -tls1_2 -cipher 'ALL:!AESGCM:!CHACHA20:@SECLEVEL=0'
handshake no "$https" -tls1_1 -cipher 'ALL:@SECLEVEL=0'
handshake yes "$peer" -tls1_3 -cert node-1.pem -key node-1.key
handshake no "$peer" -tls1_2 -cert node-1.pem -key node-1.key
handshake no "$peer" -tls1_3

kill -TERM "$node"
notified STOPPING=1
wait "$node"
