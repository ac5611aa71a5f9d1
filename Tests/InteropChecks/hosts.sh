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

# refusal COMMAND SYSTEM [PROGRAM…]: the error of a script on a system that has only these further programs.
refusal() {
    local bin program
    bin=$(mktemp -d -p "$work")
    for program in bash dirname; do ln -s "$(command -v "$program")" "$bin"; done
    for program in uname "${@:3}"; do
        printf '#!/bin/sh\necho %s\n' "$2" >"$bin/$program"
        chmod +x "$bin/$program"
    done
    ! PATH=$bin bash -c "$1" 2>&1
}

echo "== Without apt, the packages have that system's names"
refusal cluster/install Linux swift dnf yum | grep 'dnf install openssl-devel'
refusal cluster/install Linux swift zypper | grep 'zypper install libopenssl-3-devel'
refusal cluster/install Linux swift | grep 'OpenSSL 3 development package'

refusal 'cluster/install cmp curl git' Linux swift dnf git | grep 'pkg-config diffutils curl$'
refusal Tests/run Linux swift dnf | grep 'curl git openssl'
refusal cluster/install Linux | grep 'swiftly install --use'

echo "== Another system is refused first"
for script in install build up; do refusal "cluster/$script" Darwin | grep 'needs Linux, and this is Darwin'; done

mkdir "$work/tree"
cp -R .gitattributes Package.swift Sources Tests cluster "$work/tree"
cd "$work/tree"

echo "== core.autocrlf changes neither a script nor a fixture"
printf 'a\r\nb\n' >Tests/Replication/JournalTests/Fixtures/mixed
git init -q
git -c core.autocrlf=true add cluster Tests/Replication/JournalTests .gitattributes
git -c core.autocrlf=true checkout-index --all --prefix ../windows/
for folder in cluster Tests/Replication/JournalTests; do diff -r "$folder" "../windows/$folder"; done

echo "== A warning fails the build only on the tested compiler"
source cluster/swift.bash
if [[ $(swift --version 2>&1) != *"version $tested_swift "* ]]; then
    echo "Skipped: this is not Swift $tested_swift"
    exit 0
fi
failed_build() { ! swift_build --target Audio 2>&1; }
echo 'func planted() { let unused = 1 }' >Sources/Base/Audio/Planted.swift
output=$(failed_build)
[[ $output == *"error:"*"never used"* && $output != *swiftly* ]]
# Imitates another compiler, by calling an older one the tested one.
sed -i '/^#if compiler/s/\([=<]\)[0-9]*\./\15./g' Package.swift
tested_swift=5.${tested_swift#*.}
swift_build --target Audio 2>&1 | grep 'warning:.*never used'
echo 'broken' >Sources/Base/Audio/Planted.swift
failed_build | grep "swiftly install --use $tested_swift"
