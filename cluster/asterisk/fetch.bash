# shellcheck shell=bash
# Gets Asterisk and espeak-ng for cluster/pbx without changing the system; sourced, never run.

cache=${repository:?}/.build-tools/pbx
# Installed programs come first.
PATH=$PATH:/usr/sbin:/usr/local/sbin:$cache/bin

is_unpacked() { [ "$(command -v "$1")" = "$cache/bin/$1" ]; }

# The Debian mirror in apt's own sources. Debian 12 and 13 have no Asterisk, so it comes from that mirror's sid.
debian_mirror() {
    # shellcheck disable=SC2016 # apt expands these
    apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' |
        awk '$2 ~ /^(bullseye|bookworm|trixie|forky|stable|testing|unstable|sid)$/ { print $1 }' |
        awk -v own='/debian/$' '$0 ~ own && !best { best = $0 } NR == 1 { first = $0 } END { print best ? best : first }'
}

# Writes a script that runs an unpacked program with its own libraries: wrap PATH [ARGUMENT…].
wrap() {
    local libraries
    libraries=$cache/root/usr/lib/$(uname -m)-linux-gnu
    local loaders=("$libraries"/ld-linux-*.so.*)
    local path=$libraries:$libraries/pulseaudio:$cache/root/usr/lib
    local script=$cache/bin/${1##*/} line
    printf -v line '%q ' "${loaders[0]}" --library-path "$path" "$cache/root/$1" "${@:2}"
    line="exec $line\"\$@\""
    if grep -qsxF -- "$line" "$script"; then return; fi
    printf '#!/bin/bash\n%s\n' "$line" >"$script"
    chmod +x "$script"
}

unpack() {
    local keyring=/usr/share/keyrings/debian-archive-keyring.gpg mirror='' apt=$cache/apt archive
    if command -v apt-get >/dev/null; then mirror=$(debian_mirror); fi
    [[ -n "$mirror" && -f "$keyring" ]] ||
        fail "asterisk or espeak-ng is not installed, and apt has no Debian mirror to get them from; install both"
    echo "Downloading Asterisk and espeak-ng from Debian sid into $cache (about 100 MB)…"
    rm -rf "$cache"
    mkdir -p "$apt"/{lists/partial,cache/archives/partial,empty}
    : >"$apt/status"
    echo "deb [signed-by=$keyring] $mirror sid main" >"$apt/sources.list"
    # The system's hooks would clean or refresh its own caches.
    cat >"$apt/apt.conf" <<TEXT
#clear APT::Update;
#clear APT::Default-Release;
#clear APT::Architectures;
#clear DPkg;
Dir::Etc { sourcelist "$apt/sources.list"; sourceparts "$apt/empty"; };
Dir::Etc { preferences "$apt/status"; preferencesparts "$apt/empty"; };
Dir::State { lists "$apt/lists"; status "$apt/status"; extended_states "$apt/extended_states"; };
Dir::Cache "$apt/cache";
Dir::Log "$apt";
TEXT
    if ! {
        apt-get -c "$apt/apt.conf" update --error-on=any &&
            apt-get -c "$apt/apt.conf" install --yes --download-only --no-install-recommends \
                asterisk asterisk-modules asterisk-core-sounds-en-gsm espeak-ng
    } >"$apt/log" 2>&1; then
        tail -n 10 "$apt/log" >&2
        fail "the download failed; fix what apt reports, or install asterisk and espeak-ng"
    fi
    echo "Unpacking…"
    for archive in "$apt"/cache/archives/*.deb; do dpkg-deb --extract "$archive" "$cache/root"; done
    ln -s en_US_f_Allison "$cache/root/usr/share/asterisk/sounds/en"
    rm -rf "$apt"
}

fetch() {
    if [ -d "$cache/bin" ] || ! { command -v asterisk && command -v espeak-ng; } >/dev/null; then
        # bin is made last, so it stands for a complete download.
        [ -d "$cache/bin" ] || unpack
        mkdir -p "$cache/bin"
        # Each time, since the checkout may have moved.
        wrap usr/sbin/asterisk
        wrap usr/bin/espeak-ng "--path=$cache/root/usr/lib/$(uname -m)-linux-gnu"
    fi
}
