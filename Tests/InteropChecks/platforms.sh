#!/usr/bin/env bash
# Plays calls of every flow on every platform, with signatures and documents checked by the vendors' SDKs.
source Tests/InteropChecks/common.bash
need python3 w3c-sgml-lib

requirements=Tests/InteropChecks/lib/platforms.txt
packages=.build-tools/platforms
if ! cmp -s "$requirements" "$packages/installed"; then
    rm -rf "$packages"
    python3 -m pip --version >/dev/null 2>&1 || need python3-pip
    python3 -m pip install --quiet --disable-pip-version-check --no-deps --no-compile --target "$packages" \
        --requirement "$requirements"
    cp "$requirements" "$packages/installed"
fi
# -S: a package that happens to be installed must not stand in for a pinned one.
PYTHONPATH=$packages exec python3 -S Tests/InteropChecks/lib/platforms.py
