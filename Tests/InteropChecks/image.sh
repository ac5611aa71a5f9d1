#!/usr/bin/env bash
# Unpacks the container image, and runs the manual's Compose and Kubernetes nodes from it without an engine.
# shellcheck source=Tests/InteropChecks/common.bash
source "$(dirname "${BASH_SOURCE[0]}")/common.bash"
need binutils ca-certificates curl jq procps python3 python3-yaml umoci

repository=$PWD
work=$(mktemp -d)
# Each job is an unshare, and its child is the node.
node_of() { pgrep --parent "$1"; }
signal_nodes() { for job in $(jobs -pr); do kill "-$1" "$(node_of "$job")" || true; done; }
trap 'signal_nodes KILL; tail -n 20 "$work"/*/*.log 2>/dev/null || true; rm -rf "$work"' EXIT
set -E
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR
cd "$work"

echo "== The archive is valid and reproducible"
archive=$("$repository/cluster/package" --output out | tail -n 1)
cmp "$archive" "$(umask 077 && "$repository/cluster/package" --output again | tail -n 1)"
mkdir layout && tar -xf "$archive" -C layout
version=$(umoci list --layout layout)
rootless=()
if [ "$(id -u)" -ne 0 ]; then rootless=(--rootless); fi
# umoci verifies the digest and size of each blob.
umoci unpack "${rootless[@]}" --image "layout:$version" bundle
config=$work/layout/$(jq -r '.[0].Config' layout/manifest.json)
layer=layout/$(jq -r '.[0].Layers[0]' layout/manifest.json)
user=$(jq .process.user.uid bundle/config.json)
mapfile -t command < <(jq -r '.process.args[]' bundle/config.json)
mapfile -t environment < <(jq -r '.process.env[]' bundle/config.json)
directory=$(jq -r .process.cwd bundle/config.json)

echo "== Contents"
same "$(tar --numeric-owner -tvf "$layer" | awk '$2 != "0/0" { print $1, $2, $6 }')" \
    "drwx------ $user/$user ./var/lib/verdict/"
for package in libc6 'libssl3*' ca-certificates; do compgen -G "bundle/rootfs/usr/share/doc/$package/copyright"; done
same "$(grep -c BEGIN bundle/rootfs/etc/ssl/certs/ca-certificates.crt)" \
    "$(find /usr/share/ca-certificates/mozilla -name '*.crt' | wc -l)"

# Replaces this shell with a command in a root, as the image's user: enter ROOT COMMAND…
# A plain chroot is not enough, because the Swift runtime needs /proc to read the arguments.
enter() {
    local become=(--setuid "$user" --setgid "$user")
    if [ "$(id -u)" -ne 0 ]; then become=(--map-user "$user" --map-group "$user"); fi
    exec env -i "${environment[@]}" "$(command -v unshare)" "${become[@]}" --pid --fork --mount-proc \
        --root "$1" --wd "$directory" "${@:2}"
}
cli() { (enter "$PWD/root-1" verdict "$@"); }

# healthy NODE: runs Compose's health command in the node's root.
healthy() {
    local health
    mapfile -t health <"verdict-$1.health"
    (enter "$PWD/root-$1" "${health[@]}")
}

# try_example NAME PAGE: creates the files with the page's first sh block, and runs the nodes.
try_example() {
    local port host files n hosts=()
    mkdir "$work/$1" && cd "$work/$1"
    port=$(PYTHONPATH=$repository/Tests/InteropChecks/lib python3 -c 'import cluster; print(cluster.free_base_port())')
    # Tests/kubernetes also runs the lines for the registry and the manifests.
    awk '/^```/ { inside = $0 == "```sh" && ++count == 1; next } inside && !/^skopeo|\.yaml/' \
        "$repository/docs/operate/$2.md" |
        sed "s/verdict init/& --http-port $port --peer-port $((port + 1))/" >page.sh
    PATH=$work/bundle/rootfs/usr/bin:$PATH bash -e page.sh >/dev/null
    # Debian's own Python has python3-yaml.
    /usr/bin/python3 "$repository/Tests/InteropChecks/lib/containers.py" \
        "$repository/cluster/examples/$1.yaml" "$config" >nodes
    while read -r host files; do
        hosts+=("$host") && n=${#hosts[@]}
        "$VERDICT_BINARY" check-config "$files/verdict.json5"
        cp -a "$work/bundle/rootfs" "root-$n" && mkdir "root-$n/proc"
        cp -a "$files/." "root-$n$directory"
        # The nodes share this machine's network.
        sed -i "s/0\.0\.0\.0/127.0.0.$((n + 1))/" "root-$n$directory/verdict.json5"
        # As group_add and fsGroup do, this grants access only through the group.
        if [ "$(id -u)" -eq 0 ]; then chgrp -R "$user" "root-$n$directory"; fi
        same "$(cat "root-$n/etc/nsswitch.conf")" "hosts: files dns"
        # No lookup may leave this machine.
        echo "hosts: files" >"root-$n/etc/nsswitch.conf"
    done <nodes
    # The probe uses this machine's root, so that a broken image fails instead of being skipped.
    if ! (directory=/ enter / true); then
        echo "Skipped: running the nodes needs the right to create namespaces."
        return
    fi

    # request NODE PATH [OPTION…]
    request() { curl -fs --noproxy '*' --cacert prod/ca.pem --connect-to "::127.0.0.$(($1 + 1)):$port" \
        "https://${hosts[$1 - 1]}$2" "${@:3}"; }
    for n in 1 2 3; do enter "$PWD/root-$n" "${command[@]}" 2>"node-$n.log" & done
    # As in a new StatefulSet, the peers' names resolve only after the nodes have started.
    for n in 1 2 3; do eventually request "$n" /livez; done
    for n in 1 2 3; do echo "127.0.0.$((n + 1)) ${hosts[n - 1]}"; done | tee root-{1,2,3}/etc/hosts
    grep -E 'exec .* verdict bootstrap' "$repository/docs/operate/$2.md"
    cli bootstrap --cluster cluster.json
    for n in 1 2 3; do eventually request "$n" /readyz; done
    same "$(stat -c %u "/proc/$(node_of $!)")" "$(stat -c %u root-3/var/lib/verdict)"

    cli attempt open va_1 --flow login --subject ann --digits 482913 --cluster cluster.json
    request 2 /v1/attempts/va_1/callbacks -H "Authorization: Bearer $(jq -r .tokens.ingest prod/cluster.json)" \
        -H 'Content-Type: application/json' -d '{"call":"CA1","event":"digits","sequence":1,"digits":"482913"}' |
        grep '"state":"verified"'

    # OpenSSL finds the image's CA certificates: the cluster is trusted only once its CA is among them.
    jq 'del(.ca)' prod/cluster.json >root-1/public.json
    if cli status --cluster /public.json; then return 1; fi
    cat prod/ca.pem >>root-1/etc/ssl/certs/ca-certificates.crt
    cli status --cluster /public.json

    if [ "$1" = compose ]; then
        for n in 1 2 3; do eventually healthy "$n"; done
        # As `docker compose exec` does, this joins the node's namespaces.
        local reload join=(--setuid "$user" --setgid "$user")
        if [ "$(id -u)" -ne 0 ]; then join=(--user --preserve-credentials); fi
        read -ra reload <<<"$(grep -o 'verdict reload .*' "$repository/docs/operate/containers.md")"
        nsenter --target "$(node_of $!)" --pid --mount --root --wd "${join[@]}" "${reload[@]}"
        # With an empty volume, node 3 is excluded while the cluster has a leader.
        kill "$(node_of $!)" && wait $!
        find root-3/var/lib/verdict -mindepth 1 -delete
        enter "$PWD/root-3" "${command[@]}" 2>node-3.log &
        eventually request 3 /livez
        for n in 1 2; do eventually healthy "$n"; done
        if healthy 3; then return 1; fi
        eventually cli readmit 3 --cluster cluster.json
        eventually healthy 3
    fi

    local nodes
    nodes=$(jobs -pr)
    signal_nodes "$(jq -r .config.StopSignal "$config")"
    for n in $nodes; do wait "$n"; done
    find root-1/var/lib/verdict -name LOCK | grep .
    rm node-?.log
}

echo "== Compose"
try_example compose containers
echo "== Kubernetes"
try_example kubernetes kubernetes
