#!/usr/bin/env bash
# Builds the package and the tarball and uses them outside the checkout, as an operator would.
# shellcheck source=Tests/InteropChecks/common.bash
source "$(dirname "${BASH_SOURCE[0]}")/common.bash"
need binutils ca-certificates curl python3 shellcheck strace systemd

repository=$PWD
work=$(mktemp -d)
up=
trap 'if [ -n "$up" ]; then kill -KILL "$up"; fi; rm -rf "$work"' EXIT
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR

port=$(PYTHONPATH=Tests/InteropChecks/lib python3 -c 'import cluster; print(cluster.free_base_port())')
cd "$work"

echo "== Contents"
(umask 077 && "$repository/cluster/package" --output out)
dpkg-deb --raw-extract out/verdict_*.deb deb
mkdir -p tar/usr/local
tar -xf out/verdict-*.tar.gz -C tar/usr/local --strip-components=1
unit=lib/systemd/system/verdict.service
diff -r --exclude=verdict.service deb/usr tar/usr/local
diff -r "$repository/docs" deb/usr/share/doc/verdict/docs
diff -r "$repository/cluster/examples" deb/usr/share/doc/verdict/examples
(cd deb && md5sum --check --quiet DEBIAN/md5sums)
same "$(readelf --sections deb/usr/bin/verdict | grep -cE 'symtab|debug_')" 0
# Everything belongs to root, and others can read it but not write it.
same "$({ dpkg-deb --contents out/*.deb && tar --numeric-owner -tvf out/*.tar.gz; } |
    grep -vE '^(.rw.r-.r-.|lrwxrwxrwx) (root/root|0/0) ')" ""
grep -E '^Depends: libc6 \(>= 2\.[0-9]+\), libssl3 \(>= 3[0-9.]+\) \| libssl3t64 ' deb/DEBIAN/control
same "$(readelf --dynamic deb/usr/bin/verdict | grep -cE 'NEEDED.*(swift|Foundation|dispatch)')" 0
PATH=$work/deb/usr/bin:$PATH
verdict --version | grep -E '^verdict [0-9.]+ \(commit ([0-9a-f]{40,}(-dirty)?|unknown)\)$'

echo "== The test equipment is a second program"
same "$(ls deb/usr/bin)" verdict
same "$(nm "$VERDICT_BINARY" | grep -cE '[$]s[0-9]+(Simulator|Explorer|Chaos|Harness|Benchmarks)')" 0
refusal() { if "$1" bench --help 2>&1; then return 1; else [ $? -eq 2 ]; fi; }
refusal verdict | grep -F 'cluster/package --testbed'
"$repository/cluster/package" --testbed --output both
dpkg-deb --extract both/verdict_*.deb both
mv both/usr/bin/verdict both/usr/bin/renamed
# Its nodes must run the program that was called, whatever its name.
env -u VERDICT_BINARY both/usr/bin/renamed chaos --seconds 1 --faults none --replays 10 | tail -n 1
printf '#!/bin/sh\necho "verdict-testbed 0.0.0 (commit 0)"\n' >both/usr/bin/verdict-testbed
refusal both/usr/bin/renamed | grep -F 'another commit'

echo "== An oversized binary is refused"
head -c 32000000 /dev/zero >padding
objcopy --add-section .padding=padding deb/usr/bin/verdict large
same "$(VERDICT_BINARY=large "$repository/cluster/package" --output refused 2>&1 | grep -c 'the limit is')" 1
same "$(ls refused)" ""

echo "== Unit"
grep -x 'ExecStart=/usr/local/bin/verdict .*' "tar/usr/local/$unit"
sed "s|=/usr/bin/|=$work/deb/usr/bin/|" "deb/usr/$unit" >verdict.service
# A misspelt setting is only a warning.
same "$(systemd-analyze verify ./verdict.service 2>&1 | grep verdict.service)" ""
systemd-analyze security --offline=true --threshold=15 ./verdict.service | tail -n 1

echo "== Completion"
completion=deb/usr/share/bash-completion/completions/verdict
shellcheck --shell=bash "$completion"
# shellcheck source=/dev/null
source "$completion"
offers() {
    local COMP_WORDS=(verdict "$@") COMP_CWORD=$# COMPREPLY=()
    _verdict
    printf '%s\n' "${COMPREPLY[@]}" | LC_ALL=C sort | paste -sd '|'
}
mkdir -p "files/a folder" && touch files/a.json5
same "$(offers check)" check-config
same "$(offers --v)" --version
same "$(offers local u)" up
ln -s "$VERDICT_BINARY" files/verdict
same "$(PATH=$PWD/files:$PATH offers bench --w)" "--warmup|--workload"
rm files/verdict
same "$(offers local set)" ""
same "$(offers local up --bas)" --base-port
same "$(offers local up --nodes "")" ""
same "$(offers local up --dir files/)" "files/a folder"
same "$(offers local up --dir . --no)" --nodes
same "$(offers serve --config files/)" "files/a folder|files/a.json5"
same "$(offers serve --config = files/a.)" files/a.json5
same "$(offers check-config files/a.)" files/a.json5
same "$(offers check-config --)" --help

echo "== verdict local up"
strace -D -f -qq -o trace verdict local up --base-port "$port" >up.log &
up=$!
eventually grep -q 'Press Ctrl-C' up.log
call() {
    curl -fsS -X "$1" "http://127.0.0.1:$((port + $2))/v1/attempts/$3" -d "$4" \
        -H "Authorization: Bearer $(verdict local token ingest)" -H 'Content-Type: application/json'
}
call PUT 1 va_1 '{"flow":"login","challenge":{"digits":"482913"}}' | grep '"state":"open"'
call POST 2 va_1/callbacks '{"call":"CA1","event":"digits","sequence":1,"digits":"482913"}' |
    grep '"state":"verified"'
verdict status
curl -fsS -o /dev/null "http://127.0.0.1:$((port + 1))/metrics"
kill -HUP "$(verdict local pid --node 1)"
eventually grep -q reloaded .verdict/node-1/log
kill -INT "$up"
wait "$up"
up=
same "$(verdict local nodes | cut -d ' ' -f 5 | sort -u)" -

echo "== The unit allows every system call of that run"
expand() {
    local name
    for name in "$@"; do
        if [[ $name != @* ]]; then echo "$name" && continue; fi
        # shellcheck disable=SC2046 # one word per line
        expand $(systemd-analyze syscall-filter "$name" 2>/dev/null | sed -nE 's/^ +([@a-z_])/\1/p')
    done
}
read -ra allowed < <(sed -n 's/^SystemCallFilter=@/@/p' verdict.service)
read -ra denied < <(sed -n 's/^SystemCallFilter=~//p' verdict.service)
sed -nE 's/^[0-9]+ +([a-z0-9_]+)\(.*/\1/p' trace | sort -u >used
grep -qx fdatasync used
same "$(expand "${allowed[@]}" | sort -u | comm -13 - used)" ""
same "$(expand "${denied[@]}" | sort -u | comm -12 - used)" ""
same "$(grep -F 'PROT_WRITE|PROT_EXEC' trace)" ""

echo "== Install, upgrade and purge"
mkdir layers
if ! unshare --mount mount -t tmpfs tmpfs layers; then
    echo "Skipped: installing the package needs the right to mount file systems."
    exit 0
fi
mkdir node-1
cp .verdict/secrets.json5 node-1
cat >node-1/verdict.json5 <<TEXT
{
  cluster: "package", node: 1, region: "here", data: "data", secrets: "secrets.json5",
  http: "127.0.0.1:$((port + 1))", public: "http://127.0.0.1:$((port + 1))", peer: "127.0.0.1:$((port + 1001))",
  peers: [{ node: 1, region: "here", peer: "127.0.0.1:$((port + 1001))", http: "127.0.0.1:$((port + 1))" }],
  allowed_targets: ["https://bank.example/"], flows: { login: { kind: "code", digits: 6, tries: 3 } },
}
TEXT
python3 -c '
import json
cluster = json.load(open(".verdict/cluster.json"))
print(json.dumps(cluster | {"cluster": "package", "nodes": cluster["nodes"][:1]}))' >cluster.json

# Runs in a private mount namespace. Overlays take every change, and systemctl only records its calls.
lifecycle() {
    set -euo pipefail
    trap 'echo "failed: $BASH_COMMAND" >&2' ERR
    mount -t tmpfs tmpfs layers
    for top in etc usr var; do
        mkdir layers/$top layers/$top.work
        mount -t overlay -o "lowerdir=/$top,upperdir=layers/$top,workdir=layers/$top.work" overlay /$top
    done
    mount -t tmpfs tmpfs /run
    mkdir -p /run/systemd/system
    printf '#!/bin/sh\necho "$*" >>/run/calls\n' >/usr/bin/systemctl

    dpkg --install out/*.deb
    install -m 0640 -g verdict node-1/* /etc/verdict/
    # As under ProtectSystem=strict, only the state directory is writable.
    mount --bind -o ro /etc/verdict /etc/verdict
    read -ra command < <(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/verdict.service)
    setpriv --reuid verdict --regid verdict --clear-groups --no-new-privs --pdeathsig KILL "${command[@]}" &
    /usr/bin/verdict bootstrap --cluster cluster.json --timeout 60
    kill -TERM $!
    wait $!
    umount /etc/verdict
    test -f /var/lib/verdict/LOCK

    ln -sfn /srv/another-disk /etc/verdict/data
    dpkg --install out/*.deb
    same "$(readlink /etc/verdict/data)" /srv/another-disk
    same "$(grep -E 'start|stop|enable' /run/calls)" ""

    before=$(ls -lR /etc/verdict /var/lib/verdict)
    dpkg --purge verdict
    grep -x 'stop verdict.service' /run/calls
    test ! -e /usr/bin/verdict
    same "$(ls -lR /etc/verdict /var/lib/verdict)" "$before"
}
export -f lifecycle same
with_stable_system unshare --mount bash -c lifecycle
