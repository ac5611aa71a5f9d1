# shellcheck shell=bash
# Sourced by a check that follows the manual on three hosts and an administration machine, which all have the package.
# It runs that check again in new namespaces, with the package as its argument.
set -E
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR

if [[ $$ -ne 1 || $# -eq 0 ]]; then
    need binutils ca-certificates curl iproute2 sudo systemd
    # The manual's ports are free in these namespaces, and no process outlives them.
    isolate=(unshare --mount --net --pid --kill-child --mount-proc)
    if ! "${isolate[@]}" true; then
        echo "Skipped: installing the package needs the right to create namespaces."
        exit 0
    fi
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    cluster/package --output "$work"
    with_stable_system "${isolate[@]}" "$0" "$work"/*.deb
    exit
fi

package=$1
export PATH=/usr/local/bin:/usr/bin:/usr/sbin:/bin:/sbin
ip link set lo up
# Overlays take every change.
mount -t tmpfs -o mode=755 tmpfs /run
for top in etc usr var; do
    mkdir -p /run/layers/$top{,.work}
    mount -t overlay -o "lowerdir=/$top,upperdir=/run/layers/$top,workdir=/run/layers/$top.work" overlay /$top
done
dpkg --install "$package"
install Tests/InteropChecks/lib/systemctl /usr/bin/
useradd runbook
printf '%s\n' 'Defaults !fqdn' 'runbook ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers
mkdir /run/host
for host in /run/hosts/{admin,1,2,3}; do
    mkdir -p "$host"/lib/{verdict,prometheus/node-exporter}
    install -d -m 700 -o runbook "$host/home"
    cp -a /etc/verdict "$host/etc"
    cp -a /var/lib/verdict "$host/disk"
    mkdir -m 700 "$host/disk/lost+found"
done
cd /run/hosts || exit
trap '[ $? -eq 0 ] || tail -n 12 ./?/log' EXIT

# on HOST COMMANDS: runs them as the operator. Each host has its data on a disk of its own.
on() {
    unshare --mount sh -ec "
        mount --bind $1 /run/host; mount --bind $1/etc /etc/verdict
        mount --bind $1/lib /var/lib; mount --bind $1/disk /var/lib/verdict
        cd $1/home
        exec setpriv --reuid runbook --regid runbook --clear-groups env -i PATH=$PATH bash -ec \"\$0\"" "$2"
}
send() { (cd admin/home && cp -a "${@:2}" "../../$1/home"); }
fails() { ! "$@"; }

manual=/usr/share/doc/verdict/docs/operate
# block PAGE HEADING [NUMBER]: prints a code block of that section, or a command that fails.
block() {
    echo "$1 $2 ${3-1}" >>used
    awk -v heading="$2" -v number="${3-1}" '
        /^```/ { inside = here && /^```./ && ++count == number; next }
        sub(/^##+ /, "") { here = $0 == heading }
        inside { sub(/^\$ /, ""); print }' "$manual/$1.md" | grep . || echo false
}
