#!/usr/bin/env bash
# Checks what a build meets on other hosts than Debian's.
source Tests/InteropChecks/common.bash
need binutils
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

echo "== The binary uses no function that glibc 2.34 lacks, as on RHEL 9"
# Newer headers and libraries choose other versions of some old functions. That does not hinder a build on 2.34.
same "$(nm --dynamic --undefined-only "$VERDICT_BINARY" | grep -E '@GLIBC_2\.(3[5-9]|[4-9][0-9])' |
    grep -vE ' (__isoc23_\w+|fmodf?|hypotf?|strlcpy|strlcat)@')" ""

# refusal SCRIPT SYSTEM [PROGRAM…]: the error of a script on a system that has only these further programs.
refusal() {
    local bin program
    bin=$(mktemp -d -p "$work")
    for program in bash dirname; do ln -s "$(command -v "$program")" "$bin"; done
    for program in uname "${@:3}"; do
        printf '#!/bin/sh\necho %s\n' "$2" >"$bin/$program"
        chmod +x "$bin/$program"
    done
    ! PATH=$bin "$1" 2>&1
}

echo "== Without apt, the packages have that system's names"
refusal cluster/install Linux swift dnf yum | grep 'dnf install openssl-devel'
refusal cluster/install Linux swift zypper | grep 'zypper install libopenssl-3-devel'
refusal cluster/install Linux swift | grep 'OpenSSL 3 development package'

echo "== Another system is refused first"
for script in install build up; do refusal "cluster/$script" Darwin | grep 'needs Linux, and this is Darwin'; done
