# shellcheck shell=bash
# Sourced by the checks, which Tests/interop runs at the repository root with VERDICT_BINARY set.
set -euo pipefail

same() { [ "$1" = "$2" ] || { echo "expected \"$2\", got \"$1\"" >&2 && return 1; }; }
eventually() {
    for _ in {1..600}; do if "$@"; then return; else sleep 0.1; fi; done
    return 1
}

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }

# Checks run side by side, so they install what they share one at a time. This file is the lock.
install_lock=$(realpath "${BASH_SOURCE[0]}")
exclusively() { { flock 9 && "$@" 9<&-; } 9<"$install_lock"; }

# A check that overlays /usr must not see it change, so it keeps `need` waiting. This directory is that lock.
system_lock=$(dirname "$install_lock")
with_stable_system() { flock --shared --close "$system_lock" "$@"; }
changing_system() { { flock 8 && exclusively "$@" 8<&-; } 8<"$system_lock"; }

# Runs a command, and once more with fresh package lists if it fails.
with_package_lists() { "$@" || { as_root apt-get update -qq && "$@"; }; }

# need PACKAGE…: installs the Debian packages that are missing. For a server, use need_server.
need() {
    local package missing=()
    for package in "$@"; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    changing_system with_package_lists as_root env DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq --no-install-recommends -o DPkg::Lock::Timeout=120 "${missing[@]}"
}

# need_server PACKAGE: unpacks a Debian package and its missing dependencies into .build-interop, and adds its programs
# to PATH. Installing it would enable and start a service.
need_server() {
    local root=$PWD/.build-interop/packages/$1 libraries
    [ -d "$root" ] || exclusively with_package_lists unpack "$1" "$root"
    libraries=$root/usr/lib/$(uname -m)-linux-gnu:$root/usr/lib
    export PATH=$root/usr/sbin:$root/usr/bin:$PATH LD_LIBRARY_PATH=$libraries${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
}

unpack() (
    [ ! -d "$2" ] || exit 0
    rm -rf "$2.new" && mkdir -p "$2.new" && cd "$2.new" || exit
    apt-get install --simulate --reinstall --no-install-recommends "$1" | awk '$1 == "Inst" { print $2 }' |
        xargs apt-get download -qq "$1" || exit
    for archive in *.deb; do dpkg-deb --extract "$archive" . && rm "$archive" || exit; done
    mv "$2.new" "$2"
)

# need_pypi NAME PACKAGE…: installs packages from PyPI into .build-tools/NAME, unless it has them.
need_pypi() {
    local target=.build-tools/$1 package
    shift
    for package in "$@"; do
        [ ! -d "$target/$package" ] || continue
        python3 -m pip --version >/dev/null 2>&1 || need python3-pip
        python3 -m pip install --quiet --disable-pip-version-check --target "$target" "$package"
    done
}

# Installs what the Python programs in cluster/examples import into .build-tools/examples, unless it has them.
need_example_packages() {
    [ ! -d .build-tools/examples/flask ] || return 0
    python3 -m pip --version >/dev/null 2>&1 || need python3-pip
    exclusively install_example_packages
}

install_example_packages() {
    [ ! -d .build-tools/examples/flask ] || return 0
    python3 -m pip install --quiet --disable-pip-version-check --no-compile --target .build-tools/examples \
        flask 'PyJWT[crypto]' pyotp standardwebhooks
}

# isolated COMMAND…: runs a command in a network that has only loopback, since SIP programs bind to every interface.
isolated() {
    local isolate=(unshare --net)
    need iproute2
    "${isolate[@]}" true 2>/dev/null || isolate+=(--map-root-user)
    if ! "${isolate[@]}" true; then
        echo "This needs the right to create a network namespace."
        return 1
    fi
    PATH=$PATH:/usr/sbin exec "${isolate[@]}" sh -c 'ip link set lo up && exec "$@"' sh "$@"
}

# with_pbx SCRIPT [ARGUMENT…]: runs a Python script that makes real calls, with the programs that it needs.
with_pbx() {
    need python3
    need_pypi numpy numpy
    cluster/pbx fetch
    need_server baresip-core
    PATH=$PATH:/usr/sbin:$PWD/.build-tools/pbx/bin PYTHONPATH=.build-tools/numpy isolated python3 "$@"
}

# with_vendor_sdks SCRIPT: runs a Python script with the voice platforms' SDKs.
with_vendor_sdks() { with_pinned platforms "$1"; }

# with_pinned NAME SCRIPT: runs a Python script with the packages of lib/NAME.txt, installed from PyPI if missing.
with_pinned() {
    local requirements=Tests/InteropChecks/lib/$1.txt
    local packages=$PWD/.build-tools/$1
    python3 -m pip --version >/dev/null 2>&1 || need python3-pip
    exclusively install_pinned "$requirements" "$packages"
    # -S: a package that happens to be installed must not stand in for a pinned one.
    PYTHONPATH=$packages exec python3 -S "$2"
}

install_pinned() {
    if cmp -s "$1" "$2/installed"; then return; fi
    rm -rf "$2"
    python3 -m pip install --quiet --disable-pip-version-check --no-deps --no-compile --target "$2" --requirement "$1"
    cp "$1" "$2/installed"
}
