#!/usr/bin/env bash
# Checks TLS with openssl's client and certificates, and what systemd needs: notifications and a reload's result.
# shellcheck source=Tests/InteropChecks/common.bash
source "$(dirname "${BASH_SOURCE[0]}")/common.bash"
need openssl python3

unit=$PWD/cluster/packaging/verdict.service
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

start() {
    "$VERDICT_BINARY" serve --config "node-$1.json5" &
    node=$!
}
eventually() {
    for _ in {1..600}; do if "$@" >/dev/null 2>&1; then return; else sleep 0.1; fi; done
    return 1
}
# with_policy SETTING: starts the node under this system-wide TLS policy.
with_policy() {
    printf 'openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\n%s\n' "$1" >policy.cnf
    OPENSSL_CONF=$work/policy.cnf start 1
    eventually handshake yes "$https" -tls1_3
}
stop() { kill -TERM "$node" && wait "$node"; }

echo "== The system's policy is only ever tightened"
for policy in 'MinProtocol = TLSv1.3' 'CipherString = ECDHE-ECDSA-AES128-SHA'; do
    with_policy "$policy"
    handshake no "$https" -tls1_2
    stop
done
with_policy 'CipherString = AES256'
handshake yes "$https" -tls1_2 -cipher ECDHE-ECDSA-AES256-GCM-SHA384
handshake no "$https" -tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-SHA
stop
# Level 4 is beyond the node's P-256 key.
sed -i 's/AES256/DEFAULT:@SECLEVEL=4/' policy.cnf
{ OPENSSL_CONF=$work/policy.cnf "$VERDICT_BINARY" check-config node-1.json5 2>&1 || true; } | grep 'too small'

echo "== A company's CA that issues DNS names, each certificate for one purpose"
"$VERDICT_BINARY" local init --nodes 2 --dir company --base-port "$port"
cd company
for number in 1 2; do
    for purpose in server client; do
        openssl req -x509 -CA ca.pem -CAkey ca.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 90 \
            -subj "/CN=$purpose" -addext basicConstraints=CA:FALSE -addext "extendedKeyUsage=${purpose}Auth" \
            -addext "subjectAltName=DNS:n$number.example" -keyout "$purpose-$number.key" -out "$purpose-$number.pem"
    done
    sed -i -E "s/node-$number\.(pem|key)/server-$number.\1/g
        s/peer_tls: \{/& names: { '1': 'n1.example', '2': 'n2.example' },/" "node-$number.json5"
    { "$VERDICT_BINARY" check-config "node-$number.json5" 2>&1 || true; } | grep 'as a client certificate'
    sed -i "s/peer_tls: {/& client_certificate: 'client-$number.pem', client_key: 'client-$number.key',/" \
        "node-$number.json5"
    start "$number"
done
eventually "$VERDICT_BINARY" status --cluster cluster.json

echo "== The unit's reload command reports the node's answer"
read -ra reload < <(sed -n "s|^ExecReload=/usr/bin/verdict ||; T; s/.MAINPID/$node/p" "$unit")
"$VERDICT_BINARY" "${reload[@]}"
sed -i -E "s/digest_key: \"[^\"]+/digest_key: \"$(openssl rand -hex 32)/" secrets.json5
if "$VERDICT_BINARY" "${reload[@]}"; then exit 1; fi
